---
- name: Run the client  # without `async`, which rejects paths with spaces
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab.fault_scenario.local_client
      - --verbosity={{ ansible_verbosity }}
      - "{{ scenario_local_dir }}"
      - "{{ ansible_playbook_python }}"
      - -m
      - client
      - run
      - --config={{ scenario_local_dir }}/client.yaml
      - --history={{ scenario_local_dir }}/history.jsonl
      - --deadline-s={{ scenario_timeout_s }}
      - --kill-leader={{ scenario_kill_leader }}
    expand_argument_vars: false  # the client sets $LEADER
    chdir: "{{ scenario_source_dir }}"
  register: scenario_run
  changed_when: true
  failed_when: false
  vars:
    scenario_local: "{{ scenario_raftctl | map('quote') | join(' ') }} local"
    scenario_node: --dir {{ scenario_local_dir | quote }} $LEADER
    scenario_kill_leader: >-  # the clients are running by the time raftctl has started
      {{ scenario_local }} kill {{ scenario_node }} && sleep 0.5 &&
      {{ scenario_local }} start {{ scenario_node }}

- name: Store the result
  ansible.builtin.set_fact:
    scenario_output: "{{ scenario_run.stdout }}"
    scenario_client_failure: >-
      {{ '' if scenario_run.rc == 0 else scenario_run.stderr or
         'The client failed with exit code ' ~ scenario_run.rc ~
         '. Its full output is in ' ~ scenario_local_dir ~ '/client.log.' }}
