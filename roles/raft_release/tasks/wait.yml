---
# `helm --wait` would sit out its timeout, and not say why.
- name: Wait until the nodes are ready
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab.evidence.wait
      - nodes
      - --context={{ raft_release_context }}
      - --namespace={{ raft_release_namespace }}
      - --release={{ raft_release_name }}
      - --timeout-s={{ raft_release_ready_timeout_s }}
      - --dump={{ raft_release_dump_dir }}
    chdir: "{{ '.' | realpath }}"  # the user's directory, to which the printed path is relative
  register: raft_release_waited
  changed_when: false
  failed_when: false

- name: Report the cause
  ansible.builtin.fail:
    msg: "{{ raft_release_waited.stderr | default(raft_release_waited.msg, true) }}"
  when: raft_release_waited.rc != 0

- name: Show the warnings
  ansible.builtin.debug:
    msg: "{{ raft_release_waited.stdout }}"
  when: raft_release_waited.stdout != ""
