---
- name: Find the cluster
  ansible.builtin.import_tasks: find.yml

- name: Delete the cluster
  ansible.builtin.import_tasks: delete.yml
  when: kind_cluster_older.stdout_lines | length > 0
