---
- name: Provide the Secret
  ansible.builtin.command:
    argv: "{{ operations_release_files + ['put-back', operations_backup] + operations_key_options }}"
  vars:
    operations_key_options:
      - --keys={{ operations_keys }}
      - --existing-secret={{ operations_values.auth.existingSecret | default('', true) }}
  register: operations_put_back
  changed_when: "'Wrote ' in operations_put_back.stdout"

- name: Check that the keys are chosen
  ansible.builtin.fail:
    msg: |-
      Nothing in namespace {{ operations_namespace }} tells which keys were revoked or retired since this backup. {{
        'Nothing was changed.' }}
      To restore with new keys, which every client then needs, run:
        {{ operations_command }} -e restore_keys=new
      To restore with the saved keys, including any that have leaked since, run:
        {{ operations_command }} -e restore_keys=saved
  when: operations_put_back.stdout == "{}"

- name: Install the release
  vars:
    operations_saved: "{{ operations_put_back.stdout | from_json }}"
    operations_saved_values: >-
      {{ operations_saved.values_file
         and lookup('ansible.builtin.file', operations_saved.values_file) | from_yaml or {} }}
    operations_request:  # filter_plugins/operations_restore.py describes it
      saved_values: "{{ operations_saved_values }}"
      written_values: "{{ lab_written_values | default({}) }}"
      changed_values: "{{ operations_values }}"
      registry: "{{ operations_registry }}"
      nodes: "{{ operations_nodes | int }}"
      has_named_size: "{{ 'lab_nodes' in lab_given_settings | default([]) }}"
    operations_new_values: "{{ operations_request | operations_restored_values }}"
  block:
    - name: Install nodes that wait for a backup
      ansible.builtin.command:
        argv: "{{ operations_helm + ['install', operations_release, operations_chart] + operations_options }}"
        stdin: "{{ operations_new_values | to_json }}"
      changed_when: true
      vars:
        operations_options: [--create-namespace, "--values=-"]

    - name: Say where the values, keys and images come from
      ansible.builtin.debug:
        msg: "{{ [operations_saved.message, operations_advice] | join(' ') | trim }}"
      vars:
        lab_show_at_once: true
        operations_advice: "{{ operations_request | operations_advice_on_images(operations_uninstall) }}"
