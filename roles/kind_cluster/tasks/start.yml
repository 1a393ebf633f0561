---
# Deletes nothing, so it can run before the images are built. For `replace`, it only writes the configuration.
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

- name: Create the build directory
  ansible.builtin.file:
    path: "{{ kind_cluster_build_dir }}"
    state: directory
    mode: u+rwx
  when: kind_cluster_build_dir is not exists

- name: Write kind's configuration  # it also tells `raftlab` which cluster is the lab's
  ansible.builtin.template:
    src: cluster.yaml.j2
    dest: "{{ kind_cluster_config_file }}"
    mode: u+rw
  register: kind_cluster_configured  # shows later plays that these tasks have run

- name: Start creating the first cluster
  ansible.builtin.include_tasks: create.yml
  when: kind_cluster_plan == "create"

- name: Resume the cluster that is kept
  ansible.builtin.include_tasks: resume.yml
  when: kind_cluster_plan == "keep"
