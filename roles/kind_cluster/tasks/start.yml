---
- name: Find the previous run's cluster
  ansible.builtin.import_tasks: find.yml

- name: Decide whether to create a cluster
  ansible.builtin.set_fact:
    kind_cluster_is_new: >-
      {{ not kind_cluster_converge or kind_cluster_older.stdout_lines | length == 0 or kind_cluster_never_started }}

- name: Check the size of the existing cluster
  ansible.builtin.assert:
    that: kind_cluster_older.stdout_lines | length == kind_cluster_workers + 1
    fail_msg: >-
      kind cannot resize a cluster: {{ kind_cluster_name }} has {{ kind_cluster_older.stdout_lines | length - 1 }}
      workers, but lab_cluster_workers is {{ kind_cluster_workers }}. Change the setting, or run without lab_converge,
      which deletes the data.
    quiet: true
  when: not kind_cluster_is_new

- name: Replace the previous run's cluster
  when: kind_cluster_is_new and kind_cluster_older.stdout_lines | length > 0
  block:
    - name: Back up the data that may be needed
      ansible.builtin.include_role:
        name: ../../roles/last_backup
      vars:
        last_backup_context: kind-{{ kind_cluster_name }}
      when: not kind_cluster_never_started

    - name: Delete the previous run's cluster
      ansible.builtin.import_tasks: delete.yml
      vars:
        kind_cluster_hint: " To keep a cluster, add `-e lab_converge=true`."

- name: Create the configuration directory
  ansible.builtin.file:
    path: "{{ kind_cluster_build_dir }}"
    state: directory
    mode: "0755"
  when: kind_cluster_build_dir is not directory

- name: Write kind's configuration
  ansible.builtin.template:
    src: cluster.yaml.j2
    dest: "{{ kind_cluster_build_dir }}/kind.yaml"
    mode: "0644"

- name: Start creating the cluster
  ansible.builtin.command:
    argv: "{{ kind_cluster_background + ['start', kind_cluster_log] + kind_cluster_command | select }}"
  changed_when: true
  when: kind_cluster_is_new
  vars:
    kind_cluster_command:
      - kind
      - create
      - cluster
      - --config={{ kind_cluster_build_dir }}/kind.yaml
      - --wait={{ kind_cluster_ready_timeout_s }}s
      - "{{ '--image=' ~ kind_cluster_node_image if kind_cluster_node_image else '' }}"

- name: Start the stopped nodes  # for example after a reboot
  ansible.builtin.command:
    argv: "{{ ['docker', 'start'] + kind_cluster_stopped }}"
  changed_when: true
  when: not kind_cluster_is_new and kind_cluster_stopped | length > 0

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would {{ 'create' if kind_cluster_is_new else 'start' }} the kind cluster {{ kind_cluster_name }}."
  changed_when: true
  when: ansible_check_mode and (kind_cluster_is_new or kind_cluster_stopped | length > 0)
