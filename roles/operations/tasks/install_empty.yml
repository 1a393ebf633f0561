---
- name: Install nodes that wait for a backup
  ansible.builtin.command:
    argv: "{{ operations_helm + ['install', operations_release, operations_chart] + operations_options }}"
    stdin: "{{ operations_empty | combine(operations_images, operations_values, recursive=true) | to_json }}"
  changed_when: true
  vars:
    operations_options: [--create-namespace, "--values=-"]
    operations_empty: {replicas: "{{ operations_nodes | int }}", startCluster: false}
    operations_images: "{{ {'image': {'registry': operations_registry}} if operations_registry else {} }}"

# This is not an error, because any cluster may have a registry at the default address.
- name: Say where the images come from
  ansible.builtin.debug:
    msg: >-
      The new release uses the chart's default images. If this cluster cannot pull them, run
      `{{ operations_uninstall }}`, and repeat the restore with your `image` values in lab_chart_values.
  when: operations_registry == "" and operations_values.image.registry is not defined
  vars:
    lab_show_at_once: true
