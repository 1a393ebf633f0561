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

- name: Write kind's configuration  # it also tells `raftlab` which cluster is the lab's; `template` starts two modules
  ansible.builtin.shell:
    cmd: mkdir -p {{ kind_cluster_build_dir | quote }} && cat > {{ kind_cluster_config_file | quote }}
    stdin: "{{ kind_cluster_config }}"
  changed_when: true
  when: >-
    kind_cluster_config_file is not exists
    or lookup('ansible.builtin.file', kind_cluster_config_file | realpath) != kind_cluster_config
  vars:
    kind_cluster_config: "{{ lookup('ansible.builtin.template', 'cluster.yaml.j2') | trim }}"
  register: kind_cluster_configured

- name: Start creating the cluster, or resume the one that is kept
  ansible.builtin.include_tasks: "{{ kind_cluster_plan }}.yml"
  when: kind_cluster_plan in ["create", "keep"]
