---
- name: Restore the link to the previous run
  ansible.builtin.command:
    argv: [mv, .latest, latest]
    chdir: "{{ logs_artifacts_dir }}"
    removes: .latest
  changed_when: false
