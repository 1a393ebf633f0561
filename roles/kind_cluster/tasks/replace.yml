---
- name: Get the image of the new cluster
  ansible.builtin.shell:
    cmd: >-
      docker image inspect --format=. {{ kind_cluster_node_image | quote }} ||
      docker pull {{ kind_cluster_node_image | quote }}
  changed_when: false
  when: kind_cluster_node_image != ""

- name: Back up the data that may be needed
  ansible.builtin.include_role:
    name: ../../roles/last_backup
  vars:
    last_backup_context: kind-{{ kind_cluster_name }}
    last_backup_kind_cluster: "{{ kind_cluster_name }}"

- name: Delete the previous run's cluster
  ansible.builtin.import_tasks: delete.yml
  vars:
    kind_cluster_hint: " To keep a cluster, add `-e lab_converge=true`."

- name: Create the new cluster
  ansible.builtin.import_tasks: create.yml

- name: Continue as if there had been no cluster
  ansible.builtin.set_fact:
    kind_cluster_plan: create
