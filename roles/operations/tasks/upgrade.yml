---
- name: Find the release
  ansible.builtin.import_tasks: check_exists.yml

- name: Check the registry
  ansible.builtin.import_tasks: check_registry.yml
  when: operations_unreachable_registry != ""

- name: Upgrade the release
  when: not ansible_check_mode
  block:
    - name: Select Helm's options
      ansible.builtin.import_tasks: ../../tools/tasks/helm_options.yml

    - name: Read the images of the old pods
      ansible.builtin.command:
        argv: "{{ operations_list_images }}"
      register: operations_old_images
      changed_when: false
      failed_when: false  # they are only reported

    - name: Replace the pods one at a time  # the chart rejects this while another node is missing
      ansible.builtin.command:
        argv: "{{ operations_helm + ['upgrade', operations_release, operations_chart] + operations_options }}"
        stdin: "{{ operations_values | to_json }}"
      changed_when: true
      vars:
        operations_options: >-
          {{ ['--reset-then-reuse-values', '--values=-', '--wait', '--timeout=' ~ operations_ready_timeout_s ~ 's']
             + tools_helm_options.stdout | split }}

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
  when: ansible_check_mode
