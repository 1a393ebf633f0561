---
# The whole lab. Each step has a playbook and a tag; `cluster` has three playbooks. See docs/lab/lab.md.
- name: Check this machine
  ansible.builtin.import_playbook: playbooks/preflight.yml
  vars:
    raft_release_gets_client: "{{ 'scenario' in lab_selected_steps }}"
    lab_later_steps: &steps "{{ lab_selected_steps }}"  # with --tags, any of the first steps may begin the run

- name: Prepare the cluster  # a first one boots during the build and the safety tests
  ansible.builtin.import_playbook: playbooks/start_cluster.yml
  vars:
    lab_later_steps: *steps

- name: Build the images
  ansible.builtin.import_playbook: playbooks/build.yml
  vars:
    lab_later_steps: *steps

# The first step that deletes, so all checks that can end the run come before it. In a whole run, the safety tests only
# decide the verdict, so the new cluster boots during them. If a step is omitted, or with `-e simulate_fail_now=true`,
# cluster.yml deletes the old one instead.
- name: Delete the old cluster
  ansible.builtin.import_playbook: playbooks/replace_cluster.yml
  when: lab_steps is subset(lab_selected_steps) and not simulate_fail_now | default(false) | bool
  vars:
    lab_later_steps: *steps

- name: Run the safety tests
  ansible.builtin.import_playbook: playbooks/simulate.yml
  when: lab_server == ""
  vars:
    lab_later_steps: *steps
    simulate_fail_now: "{{ 'validate' not in lab_selected_steps or 'collect_logs' not in lab_selected_steps }}"

- name: Create the cluster
  ansible.builtin.import_playbook: playbooks/cluster.yml
  vars:
    lab_later_steps: *steps
    lab_deploys_next: "{{ 'deploy' in lab_selected_steps and lab_server == '' }}"

- name: Start the nodes
  ansible.builtin.import_playbook: playbooks/deploy.yml
  when: lab_server == ""

- name: Inject faults, and run the client
  ansible.builtin.import_playbook: playbooks/scenario.yml
  when: lab_tests_nodes
  vars:
    scenario_fail_now: "{{ 'validate' not in lab_selected_steps }}"  # that step fails later, with the logs
    lab_collects_next: "{{ 'collect_logs' in lab_selected_steps and not scenario_fail_now | bool }}"

- name: Collect the logs
  ansible.builtin.import_playbook: playbooks/collect_logs.yml
  when: lab_tests_nodes
  vars:
    lab_has_deployed: "{{ 'deploy' in lab_selected_steps }}"
    lab_has_tested: "{{ 'scenario' in lab_selected_steps }}"

- name: Check the logs
  ansible.builtin.import_playbook: playbooks/validate.yml
  when: lab_tests_nodes

- name: Test your server
  ansible.builtin.import_playbook: playbooks/experiment.yml
  when: lab_server != ""
