---
- name: Check your own Raft  # a program may be built for Linux only
  ansible.builtin.command:
    argv: ["{{ ansible_playbook_python }}", -m, raftlab.experiments.commands.check_raft, "{{ images_raft | realpath }}"]
  register: images_raft_check
  changed_when: false
  check_mode: false
  when: images_raft is match('.*[.]py$') or images_raft_runs_here
