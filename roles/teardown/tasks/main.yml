---
# The only role that deletes data. `lab.teardown` lists what goes, which may be nothing.
- name: Save a backup of each working cluster, and a copy of the other volumes
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, '-m', 'raftlab.clusters.backups', '--timeout-s=15'] + item }}"
    chdir: "{{ lab.users_dir }}"
  loop: "{{ lab.teardown.saves }}"
  loop_control: {label: "{{ item | first }}"}
  register: teardown_saved
  changed_when: teardown_saved.stdout != ""
  failed_when: false

- name: Say where the data is
  ansible.builtin.debug:
    msg: "{{ teardown_saved.results | map(attribute='stdout_lines') | flatten }}"
  when: lab.teardown.saves | length > 0

- name: Stop unless all data is saved
  ansible.builtin.fail:
    msg: |-
      The lab's data could not be saved.
      {{ teardown_failed[0].stderr | default(teardown_failed[0].msg, true) }}
      Nothing was deleted. To delete the data without a backup, repeat the command with `{{ teardown_option }}`.
  when: teardown_failed | length > 0
  vars:
    teardown_failed: "{{ teardown_saved.results | rejectattr('rc', 'eq', 0) }}"
    teardown_option: "{{ lab.teardown.skip_option }}"

- name: Say what is deleted
  ansible.builtin.debug:
    msg: "{{ lab.teardown.announcements }}"
  when: lab.teardown.announcements | length > 0
  vars:
    lab_show_at_once: true

- name: Delete the kind cluster
  ansible.builtin.command:
    argv: [kind, delete, cluster, --name, "{{ lab.teardown.kind_cluster }}"]
  changed_when: true
  when: lab.teardown.kind_cluster != ""

- name: Delete the release
  ansible.builtin.include_tasks: release.yml
  when: lab.teardown.release

- name: Delete the local nodes
  when: lab.teardown.local_nodes
  block:
    - name: Stop the nodes
      ansible.builtin.command:
        argv: "{{ lab.raftctl + ['local', 'down', '--dir=' ~ lab.local_dir] }}"
        removes: "{{ lab.local_dir }}/cluster.yaml"

    - name: Delete their data
      ansible.builtin.file:
        path: "{{ lab.local_dir }}"
        state: absent
