---
# The whole lab. Each step is also a tag, and a playbook that runs alone. See docs/lab/lab.md.
- name: Check this machine
  ansible.builtin.import_playbook: playbooks/preflight.yml
  vars: {lab_is_whole: true}  # tells the role `decide` that the other steps follow

- name: Build the images
  ansible.builtin.import_playbook: playbooks/build.yml

- name: Run the safety tests
  ansible.builtin.import_playbook: playbooks/simulate.yml

- name: Create the cluster  # the first step that deletes anything
  ansible.builtin.import_playbook: playbooks/cluster.yml

- name: Start the nodes
  ansible.builtin.import_playbook: playbooks/deploy.yml

- name: Inject faults and run the client
  ansible.builtin.import_playbook: playbooks/scenario.yml

- name: Collect the logs
  ansible.builtin.import_playbook: playbooks/collect_logs.yml

- name: Check the logs
  ansible.builtin.import_playbook: playbooks/validate.yml

- name: Run the experiment  # only with SERVER=FILE: tests the user's server instead of our nodes
  ansible.builtin.import_playbook: playbooks/experiment.yml
