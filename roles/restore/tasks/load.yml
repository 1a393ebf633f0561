---
- name: Wait until the nodes are running
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, '-m', 'raftlab.clusters.evidence.wait', 'running'] + restore_options }}"
  changed_when: false
  vars:
    restore_options: "{{ lab.release_options + ['--timeout-s=' ~ restore_timeout_s] }}"

- name: Read the nodes' StatefulSet  # its name depends on the values
  ansible.builtin.command:
    argv: "{{ lab.kubectl + ['get', 'statefulset', '--selector=' ~ lab.nodes_selector, '--output=json'] }}"
  register: restore_listed
  changed_when: false

- name: Wait until the nodes respond
  ansible.builtin.command:
    argv: "{{ restore_raftctl + ['status', '--json'] }}"
  register: restore_status
  until: restore_responses | length >= restore_nodes.spec.replicas
  retries: "{{ restore_timeout_s | int // 2 }}"
  delay: 2
  changed_when: false
  vars:
    restore_responses: "{{ restore_status.stdout | default('[]', true) | from_json | selectattr('status') }}"

- name: Restore the data  # rejected if a node has data
  ansible.builtin.shell:
    cmd: "{{ restore_raftctl | map('quote') | join(' ') }} --timeout-s=60 restore - < {{ lab.backup | quote }}"
  changed_when: true

- name: Wait until all nodes are ready
  ansible.builtin.command:
    argv: "{{ lab.kubectl + ['rollout', 'status', restore_statefulset, '--timeout=' ~ restore_timeout_s ~ 's'] }}"
  changed_when: false
