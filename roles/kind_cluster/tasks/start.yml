---
# Deletes nothing, so it can run before the images are built. main.yml replaces an old cluster.
- name: Find the previous run's cluster
  ansible.builtin.import_tasks: find.yml

- name: Decide whether to create a cluster
  ansible.builtin.set_fact:
    kind_cluster_is_new: "{{ not kind_cluster_is_kept }}"
    kind_cluster_is_replaced: "{{ kind_cluster_exists and not kind_cluster_is_kept }}"
  vars:
    kind_cluster_is_kept: "{{ kind_cluster_converge and kind_cluster_was_used }}"

- name: Check the size of the existing cluster
  ansible.builtin.assert:
    that: kind_cluster_older.stdout_lines | length == kind_cluster_workers + 1
    fail_msg: >-
      kind cannot resize a cluster: {{ kind_cluster_name }} has {{ kind_cluster_older.stdout_lines | length - 1 }}
      workers, but lab_cluster_workers is {{ kind_cluster_workers }}. Change the setting, or run without lab_converge,
      which deletes the data.
    quiet: true
  when: not kind_cluster_is_new

- name: Check that the lab can create its namespace in a new cluster
  ansible.builtin.assert:
    that:
      - kind_cluster_namespace | string is match('[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$')
      - kind_cluster_namespace not in kind_cluster_own_namespaces
    fail_msg: >-
      lab_namespace: expected up to 63 lowercase letters, digits and '-', and none of
      {{ kind_cluster_own_namespaces | join(', ') }}, found '{{ kind_cluster_namespace }}'.
    quiet: true
  when: kind_cluster_is_new

- name: Start the stopped nodes, for example after a reboot  # also to back up their data
  when: kind_cluster_was_used and kind_cluster_stopped | length > 0
  block:
    - name: Start the stopped nodes
      ansible.builtin.command:
        argv: "{{ ['docker', 'start'] + kind_cluster_stopped }}"
      changed_when: true

    - name: Say that the cluster was stopped
      ansible.builtin.debug:
        msg: >-
          {{ 'Would start' if ansible_check_mode else 'Started' }} the stopped cluster {{ kind_cluster_name }}{{
          ', to back up the data that may be needed' if kind_cluster_is_replaced }}.
      changed_when: ansible_check_mode
  rescue:
    - name: Report the error
      ansible.builtin.fail:
        msg: >-
          The stopped cluster {{ kind_cluster_name }} does not start, so it was left unchanged:
          {{ ansible_failed_result.stderr | default(ansible_failed_result.msg, true) | trim }}.
          To delete it without a backup, run `{{ kind_cluster_destroy_command }}`.

- name: Create the configuration directory
  ansible.builtin.file:
    path: "{{ kind_cluster_build_dir }}"
    state: directory
    mode: "0755"
  when: kind_cluster_build_dir is not directory

- name: Write kind's configuration  # it also tells `raftlab` which cluster is the lab's
  ansible.builtin.template:
    src: cluster.yaml.j2
    dest: "{{ kind_cluster_config_file }}"
    mode: "0644"

- name: Start creating the cluster
  ansible.builtin.import_tasks: create.yml
  when: not kind_cluster_exists
