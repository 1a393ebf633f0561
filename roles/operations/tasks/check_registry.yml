---
# A packaged chart has its registry as a default. An upgrade keeps the user's values, but not the old defaults.
- name: Find the release
  ansible.builtin.import_tasks: check_exists.yml

- name: Read the release's values, the user's share of them, and the new defaults
  ansible.builtin.command:
    argv: "{{ operations_helm + item }}"
  loop:
    - [get, values, "{{ operations_release }}", --output=yaml, --all]
    - [get, values, "{{ operations_release }}", --output=yaml]
    - [show, values, "{{ operations_chart }}"]
  register: operations_listed
  changed_when: false
  check_mode: false

- name: Check that the registry changes only on request
  ansible.builtin.assert:
    that: >-
      operations_new_registry == operations_old_registry
      or operations_own_values.image.registry is defined
      or operations_values.image.registry is defined
    fail_msg: >-
      The release {{ operations_release }} is from a packaged chart with images in {{ operations_old_registry }}, but
      this chart would pull them from {{ operations_new_registry }}. Nothing was changed. Run `helm upgrade` with a
      packaged chart, or set image.registry and image.tag in lab_chart_values.
    quiet: true
  vars:
    operations_old_registry: "{{ (operations_listed.results[0].stdout | from_yaml).image.registry | default('') }}"
    operations_own_values: "{{ operations_listed.results[1].stdout | from_yaml }}"
    operations_new_registry: "{{ (operations_listed.results[2].stdout | from_yaml).image.registry | default('') }}"
