---
- name: Check your own Raft  # a program may be built for Linux only
  ansible.builtin.command:
    argv: ["{{ ansible_playbook_python }}", -m, raftlab, experiment, run, first-leader,
           --raft, "{{ images_raft | realpath }}"]
  register: images_raft_check
  changed_when: false
  failed_when: images_raft_check.rc == 2  # the class is incomplete
  check_mode: false
  when: images_raft is match('.*[.]py$') or images_raft_runs_here | default(false)
