---
- name: Put back the Secret that was saved with this release's backup
  ansible.builtin.command:
    argv: "{{ operations_release_files + ['put-back', operations_backup] }}"
  register: operations_put_back
  changed_when: "'Created the Secret' in operations_put_back.stdout"

- name: Install the release
  vars:
    operations_saved: "{{ operations_put_back.stdout | from_json }}"
    operations_saved_values: >-
      {{ operations_saved.values_file
         and lookup('ansible.builtin.file', operations_saved.values_file) | from_yaml or {} }}
    operations_size: {replicas: "{{ operations_nodes | int }}"}
    operations_images: "{{ {'image': {'registry': operations_registry}} if operations_registry else {} }}"
    operations_is_resized: "{{ operations_nodes | int != 3 or 'lab_nodes' in lab_given_settings | default([]) }}"
    operations_has_moved: >-
      {{ operations_registry
         and operations_saved_values.image.registry | default('') not in ['', operations_registry] }}
    operations_with_defaults: >-  # operations_values omits those that equal the chart's, but they undo a saved value
      {{ dict((lab_written_values | default({})).items() | rejectattr(0, 'in', ['image', 'replicas'])) }}
    # The saved values outrank the defaults, but not what this run asks for.
    operations_layers:
      - "{{ operations_size | combine(operations_images) }}"
      - "{{ operations_saved_values }}"
      - "{{ operations_with_defaults if operations_saved_values else {} }}"
      - "{{ operations_size if operations_is_resized else {} }}"
      - "{{ {'image': {'registry': operations_registry, 'tag': ''}} if operations_has_moved else {} }}"
      - "{{ operations_values }}"
      - {startCluster: false}
    operations_new_values: "{{ operations_layers | combine(recursive=true) }}"
  block:
    - name: Install nodes that wait for a backup
      ansible.builtin.command:
        argv: "{{ operations_helm + ['install', operations_release, operations_chart] + operations_options }}"
        stdin: "{{ operations_new_values | to_json }}"
      changed_when: true
      vars:
        operations_options: [--create-namespace, "--values=-"]

    # Unknown images are not an error, because any cluster may have a registry at the default address.
    - name: Say where the values, keys and images come from
      ansible.builtin.debug:
        msg: "{{ [operations_saved.message, operations_advice if operations_is_unsure else ''] | join(' ') | trim }}"
      when: operations_saved.message != "" or operations_is_unsure
      vars:
        lab_show_at_once: true
        operations_is_unsure: >-
          {{ operations_values.image.registry is not defined
             and (not operations_registry or 'image' in operations_saved_values and not operations_has_moved) }}
        operations_advice: >-
          The new release uses {{ 'the saved' if 'image' in operations_saved_values else "the chart's default" }}
          images. If this cluster cannot pull them, run `{{ operations_uninstall }}`, and repeat the restore with your
          `image` values in lab_chart_values.
