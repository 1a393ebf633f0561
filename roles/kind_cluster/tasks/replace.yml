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
  when: kind_cluster_was_used

- name: Delete the previous run's cluster
  ansible.builtin.import_tasks: delete.yml
  vars:
    kind_cluster_hint: " To keep a cluster, add `-e lab_converge=true`."

- name: Create the new cluster
  ansible.builtin.import_tasks: create.yml

- name: Keep the new cluster if a playbook imports this step again
  ansible.builtin.set_fact:
    kind_cluster_is_replaced: false
