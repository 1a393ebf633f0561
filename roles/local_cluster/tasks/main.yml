---
- name: Check that the backup is not deleted with the old nodes
  ansible.builtin.assert:
    that: not (local_cluster_backup | realpath).startswith((local_cluster_dir | realpath) ~ '/')
    fail_msg: >-
      The restore replaces {{ local_cluster_dir }}, which contains the backup. Move the file to another directory, and
      try again.
    quiet: true
  when: local_cluster_backup != ""

- name: Hash your own Raft
  ansible.builtin.include_role:
    name: ../../roles/images
    tasks_from: hash_raft
  vars:
    images_raft: "{{ local_cluster_implementation }}"
  when: local_cluster_implementation != ""

- name: Compare the running nodes with this checkout
  ansible.builtin.include_tasks: compare.yml
  when: local_cluster_converge

- name: Check your own Raft  # `raftctl local up` does too, but then the old data is gone
  ansible.builtin.include_role:
    name: ../../roles/images
    tasks_from: check_raft
  vars:
    images_raft: "{{ local_cluster_implementation }}"
    images_raft_runs_here: true
  when: local_cluster_implementation != "" and local_cluster_is_replaced

- name: Back up the data
  ansible.builtin.include_role:
    name: ../../roles/last_backup
  vars:
    last_backup_local_dir: "{{ local_cluster_dir }}"
  when: local_cluster_is_replaced

- name: Report what will be deleted
  ansible.builtin.debug:
    msg: >-
      {{ 'Would delete' if ansible_check_mode else 'Deleting' }} the nodes' data in {{ local_cluster_dir }}.{{
      '' if local_cluster_backup else ' To keep it, add `-e lab_converge=true`.' }}
  changed_when: ansible_check_mode
  vars:
    lab_show_at_once: true
  when: local_cluster_is_replaced

- name: Start or restart the nodes
  when: not local_cluster_is_current | default(false)
  block:
    - name: Start the nodes
      ansible.builtin.import_tasks: start.yml
      when: not ansible_check_mode

    - name: Describe the change
      ansible.builtin.debug:
        msg: "Would start {{ local_cluster_nodes }} nodes in {{ local_cluster_dir }}."
      changed_when: true
      when: ansible_check_mode
