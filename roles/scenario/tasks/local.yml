---
- name: Run the client  # without `async`, which rejects paths with spaces
  ansible.builtin.shell:
    cmd: >-
      exec {{ ansible_playbook_python | quote }} -m client run
      --config {{ scenario_local_dir | quote }}/client.yaml
      --history {{ scenario_local_dir | quote }}/history.jsonl
      --deadline-s {{ scenario_timeout_s }}
      --kill-leader {{ scenario_kill_leader | quote }}
      > {{ scenario_local_dir | quote }}/client.log 2>&1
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
    scenario_output: "{{ lookup('ansible.builtin.file', scenario_local_dir ~ '/client.log') }}"
    scenario_client_failure: >-
      {{ '' if scenario_run.rc == 0 else
         'The client failed with exit code ' ~ scenario_run.rc ~
         '. Its full output is in ' ~ scenario_local_dir ~ '/client.log.' }}
