---
- name: Stop the nodes
  ansible.builtin.command:
    argv: "{{ local_cluster_raftctl + ['local', 'down', '--dir=' ~ local_cluster_dir] }}"
    chdir: "{{ local_cluster_source_dir }}"
  register: local_cluster_stopped
  changed_when: local_cluster_stopped.stdout is match('Stopped')
  when: local_cluster_exists
