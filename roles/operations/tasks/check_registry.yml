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
  failed_when: false
  check_mode: false
  no_log: true  # a value such as extraEnv may hold a password

- name: Report Helm's error
  ansible.builtin.fail:
    msg: "{{ operations_failed[0].stderr | default(operations_failed[0].msg, true) }}"
  when: operations_failed | length > 0
  vars:
    operations_failed: "{{ operations_listed.results | selectattr('rc') }}"

- name: Check that the registry is reset only on request
  ansible.builtin.assert:
    that: >-
      operations_new_registry == operations_old_registry
      or operations_new_registry != operations_defaults.image.registry
      or operations_chosen_values.image.registry is defined
    fail_msg: >-
      The release {{ operations_release }} has the image.registry '{{ operations_old_registry }}', but this upgrade
      would reset it to the lab's '{{ operations_new_registry }}'. Nothing was changed. Run `helm upgrade` with a
      packaged chart. To name the images yourself, in this and all later upgrades, set image.registry and image.tag in
      lab_chart_values.
    quiet: true
  vars:
    operations_old_registry: "{{ (operations_listed.results[0].stdout | from_yaml).image.registry | default('') }}"
    operations_kept_values: "{{ operations_listed.results[1].stdout | from_yaml }}"
    operations_defaults: "{{ operations_listed.results[2].stdout | from_yaml }}"
    operations_new_registry: >-
      {{ operations_values.image.registry
         | default(operations_kept_values.image.registry)
         | default(operations_defaults.image.registry)
         | default('', true) }}
