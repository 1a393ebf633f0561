---
- name: Make a backup from the copy of the volumes
  when: lab.volumes_copy != ""
  block:
    - name: Read the copy of the volumes
      ansible.builtin.command:
        argv: >-
          {{ [ansible_playbook_python, '-m', 'raftlab.clusters.backups.conversion', lab.volumes_copy, lab.backup] }}
      register: restore_converted
      changed_when: true

    - name: Say which node's data is used
      ansible.builtin.debug:
        msg: "{{ restore_converted.stdout_lines }}"

- name: Restore the backup into a release
  when: lab.platform != "local"
  block:
    - name: Install an empty release
      ansible.builtin.import_tasks: install_empty.yml
      when: lab.statefulset is none

    - name: Load the backup
      ansible.builtin.import_tasks: load.yml
