---
- name: Find the release
  ansible.builtin.include_tasks: check_exists.yml

- name: Read the version of Helm
  ansible.builtin.command:
    argv: [helm, version, --short]
  register: operations_helm_version
  changed_when: false
  check_mode: false

- name: Replace one pod after the other  # the chart rejects this while another node is missing
  ansible.builtin.command:
    argv: "{{ operations_helm + ['upgrade', operations_release, operations_chart] + operations_options }}"
    stdin: "{{ operations_values | to_json }}"
  changed_when: true
  when: not ansible_check_mode
  vars:
    # Helm 4 does not change what `kubectl scale` has changed, unless it may. For a release that Helm 3 installed, it
    # must also apply changes on the server.
    operations_options: >-
      {{ ['--reset-then-reuse-values', '--values=-', '--wait', '--timeout=' ~ operations_ready_timeout_s ~ 's']
         + (['--server-side=true', '--force-conflicts'] if operations_helm_version.stdout is match('v4')
            else []) }}

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would upgrade the release {{ operations_release }} in namespace {{ operations_namespace }}."
  changed_when: true
  when: ansible_check_mode
