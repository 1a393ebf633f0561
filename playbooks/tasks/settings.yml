---
# The plugin in vars_plugins loads the settings. Each play checks them, because each import can have its own `vars`.
- name: Reject settings that would be ignored
  ansible.builtin.fail:
    msg: "{{ query('lab_ignored_settings') | join(' ') }}"
  when: query('lab_ignored_settings') | length > 0
  tags: always

# A play needs the lab's packages, unless filter_plugins/lab_packages.py excuses its lab_step.
- name: Check the packages
  ansible.builtin.include_tasks: packages.yml
  when: lab_guarded_steps | lab_missing_packages | length > 0
  vars:
    lab_guarded_steps: ["{{ lab_step | default('') }}"]
