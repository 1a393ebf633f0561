---
- name: Run the client  # without `async`, which rejects paths with spaces
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab.experiments.fault_scenario.local_client
      - --verbosity={{ ansible_verbosity }}
      - "{{ lab.local_dir }}"
      - "{{ ansible_playbook_python }}"
      - -m
      - client
      - run
      - --config={{ lab.local_dir }}/client.yaml
      - --history={{ lab.local_dir }}/history.jsonl
      - --deadline-s={{ scenario_timeout_s }}
      - --kill-leader={{ scenario_kill_leader }}
    expand_argument_vars: false  # the client sets $LEADER
    chdir: "{{ lab.root }}"
  register: scenario_client
  changed_when: true
  failed_when: false
  vars:
    scenario_local: "{{ lab.raftctl | map('quote') | join(' ') }} local"
    scenario_node: --dir {{ lab.local_dir | quote }} $LEADER
    scenario_kill_leader: >-  # the clients are running by the time raftctl has started
      {{ scenario_local }} kill {{ scenario_node }} && sleep 0.5 &&
      {{ scenario_local }} start {{ scenario_node }}
