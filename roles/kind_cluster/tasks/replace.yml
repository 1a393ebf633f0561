---
- name: Get the image of the new cluster
  ansible.builtin.shell:
    cmd: >-
      docker image inspect --format=. {{ kind_cluster_node_image | quote }} ||
      docker pull {{ kind_cluster_node_image | quote }}
  changed_when: false
  when: kind_cluster_node_image != ""

- name: Back up the data that may be needed  # not the disposable data of a run without lab_converge
  ansible.builtin.include_role:
    name: ../../roles/last_backup
  vars:
    last_backup_context: kind-{{ kind_cluster_name }}
    last_backup_kind_cluster: "{{ kind_cluster_name }}"

- name: Delete the previous run's cluster
  ansible.builtin.import_tasks: delete.yml
  vars:
    kind_cluster_hint: " To keep a cluster, add `-e lab_converge=true`."

- name: Start creating the new cluster
  ansible.builtin.import_tasks: create.yml

- name: Record that only the creation is left
  ansible.builtin.set_fact:
    kind_cluster_plan: create
