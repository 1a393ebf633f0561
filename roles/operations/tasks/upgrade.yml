---
- name: Find the release
  ansible.builtin.import_tasks: check_exists.yml

- name: Read Helm's version
  ansible.builtin.command:
    argv: [helm, version, --short]
  register: operations_helm_version
  changed_when: false
  check_mode: false

- name: Replace the pods one at a time  # the chart rejects this while another node is missing
  ansible.builtin.command:
    argv: "{{ operations_helm + ['upgrade', operations_release, operations_chart] + operations_options }}"
    stdin: "{{ operations_values | to_json }}"
  changed_when: true
  when: not ansible_check_mode
  vars:
    # Helm 4 overrides changes made by `kubectl scale` only with --force-conflicts. For a release installed by Helm 3,
    # it must also be told to use server-side apply.
    operations_options: >-
      {{ ['--reset-then-reuse-values', '--values=-', '--wait', '--timeout=' ~ operations_ready_timeout_s ~ 's']
         + (['--server-side=true', '--force-conflicts'] if operations_helm_version.stdout is match('v4')
            else []) }}

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would upgrade the release {{ operations_release }} in namespace {{ operations_namespace }}."
  changed_when: true
  when: ansible_check_mode
