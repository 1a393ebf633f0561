---
- name: Remove the previous run's client  # the chart creates a new pod if neither exists
  ansible.builtin.command:
    argv: "{{ lab.kubectl + ['delete', 'pods,services', scenario_selector, '--timeout=120s'] }}"
  register: scenario_removed
  changed_when: "'deleted' in scenario_removed.stdout"
  when: lab.platform != "local"
  vars:
    scenario_selector: --selector=app.kubernetes.io/instance={{ lab.release }},app.kubernetes.io/component=client

- name: Remove the previous run's client output
  ansible.builtin.file:
    path: "{{ lab.local_dir }}/{{ item }}"
    state: absent
  loop: [client.log, history.jsonl]
  when: lab.platform == "local" and not lab.has_new_nodes

- name: Inject faults
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, '-m', 'raftlab.experiments.fault_scenario'] + scenario_options | select }}"
    chdir: "{{ lab.root }}"
  environment:
    COLUMNS: "78"  # the output is indented
  register: scenario_faults
  changed_when: true
  failed_when: false
  vars:
    scenario_options:
      - "{{ '--dir=' ~ lab.local_dir if lab.platform == 'local' else '--context=' ~ lab.context }}"
      - --namespace={{ lab.namespace }}
      - --release={{ lab.release }}
      - "{{ '--new-cluster' if lab.has_new_nodes else '' }}"
      - "{{ '--proofs' if ansible_verbosity > 0 else '' }}"

- name: Show the situations that the faults caused
  ansible.builtin.debug:
    msg: "{{ scenario_faults.stdout_lines }}"

- name: Store the result for the verdict
  ansible.builtin.set_fact:
    scenario_failure: "{{ '' if scenario_faults.rc == 0 else scenario_reason }}"
  vars:
    scenario_reason: "The nodes did not pass the fault scenario. {{ scenario_faults.stderr | split | join(' ') }}"
