---
- name: Find the release
  ansible.builtin.import_tasks: check_exists.yml

- name: Check the registry
  ansible.builtin.import_tasks: check_registry.yml
  when: operations_unreachable_registry != ""

- name: Select Helm's options
  ansible.builtin.import_tasks: ../../tools/tasks/helm_options.yml

- name: Find what would change  # Helm would add a revision even without a change, and keeps only ten
  ansible.builtin.command:
    argv: "{{ [ansible_playbook_python, role_path ~ '/files/changes.py'] + operations_target + operations_upgrade }}"
    stdin: "{{ operations_values | to_json }}"
  register: operations_changes
  changed_when: false
  check_mode: false
  vars:
    operations_target: ["{{ operations_context }}", "{{ operations_namespace }}", "{{ operations_release }}"]

- name: Show the differences
  ansible.builtin.debug:
    msg: "{{ operations_changes.stdout }}"
  when: ansible_diff_mode and operations_changes.stdout != ""

- name: Upgrade the release
  when: not ansible_check_mode
  block:
    - name: Read the images of the old pods
      ansible.builtin.command:
        argv: "{{ operations_list_images }}"
      register: operations_old_images
      changed_when: false
      failed_when: false  # they are only reported

    - name: Replace the pods one at a time  # the chart rejects this while another node is missing
      ansible.builtin.command:
        argv: "{{ operations_helm + ['upgrade', operations_release] + operations_upgrade }}"
        stdin: "{{ operations_values | to_json }}"
      changed_when: true
      when: operations_changes.stdout != ""

    - name: Wait until all nodes are ready  # an earlier upgrade may not have waited
      ansible.builtin.command:
        argv: "{{ operations_kubectl + ['rollout', 'status', 'statefulset/' ~ operations_name] + operations_wait }}"
      changed_when: false
      when: operations_changes.stdout == ""
      vars:
        operations_wait: ["--timeout={{ operations_ready_timeout_s }}s"]

    - name: Read the images of the new pods
      ansible.builtin.command:
        argv: "{{ operations_list_images }}"
      register: operations_new_images
      changed_when: false
      failed_when: false

    - name: Say which images run
      ansible.builtin.debug:
        msg: "{{ operations_new_images.stdout | operations_compare_images(operations_old_images.stdout) }}"

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would upgrade the release {{ operations_release }} in namespace {{ operations_namespace }}."
  changed_when: true
  when: ansible_check_mode and operations_changes.stdout != ""
