---
- name: Get the image of the new cluster
  ansible.builtin.shell:
    cmd: >-
      docker image inspect --format=. {{ kind_cluster_node_image | quote }} ||
      docker pull {{ kind_cluster_node_image | quote }}
  changed_when: false
  when: kind_cluster_node_image != ""

- name: Delete the previous run's cluster
  ansible.builtin.import_tasks: delete.yml
  vars:
    kind_cluster_hint: " To keep a cluster, add `-e lab_converge=true`."

- name: Start creating the new cluster
  ansible.builtin.import_tasks: create.yml

- name: Record that only the creation is left
  ansible.builtin.set_fact:
    kind_cluster_plan: create
