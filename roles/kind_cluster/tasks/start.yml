---
# Deletes nothing, so it can run before the images are built. main.yml replaces an old cluster.
- name: Find the previous run's cluster
  ansible.builtin.import_tasks: find.yml

- name: Check that the lab can create its namespace in a new cluster
  ansible.builtin.assert:
    that:
      - kind_cluster_namespace | string is match('[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$')
      - kind_cluster_namespace not in kind_cluster_own_namespaces
    fail_msg: >-
      lab_namespace: expected up to 63 lowercase letters, digits and '-', and none of
      {{ kind_cluster_own_namespaces | join(', ') }}, found '{{ kind_cluster_namespace }}'.
    quiet: true
  when: kind_cluster_plan != "keep"

- name: Create the configuration directory
  ansible.builtin.file:
    path: "{{ kind_cluster_build_dir }}"
    state: directory
    mode: "0755"
  when: kind_cluster_build_dir is not directory

- name: Write kind's configuration  # it also tells `raftlab` which cluster is the lab's
  ansible.builtin.template:
    src: cluster.yaml.j2
    dest: "{{ kind_cluster_config_file }}"
    mode: "0644"
  register: kind_cluster_configured

- name: Start creating the cluster, or resume the one that is kept
  ansible.builtin.include_tasks: "{{ kind_cluster_plan }}.yml"
  when: kind_cluster_plan in ["create", "keep"]
