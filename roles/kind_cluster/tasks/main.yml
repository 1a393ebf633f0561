---
- name: Decide what happens to the previous run's cluster
  ansible.builtin.include_tasks: start.yml
  when: kind_cluster_plan is not defined

- name: Keep or replace it
  ansible.builtin.include_tasks: "{{ kind_cluster_plan }}.yml"
  when: kind_cluster_plan != "create"

- name: Finish the new cluster
  when: kind_cluster_plan == "create"
  block:
    - name: Wait until kind has created the cluster
      ansible.builtin.command:
        argv: "{{ kind_cluster_background + ['wait', kind_cluster_log] }}"
      changed_when: false

    - name: Select the lab's namespace in kubectl
      ansible.builtin.command:
        argv: "{{ kind_cluster_select_namespace }}"
      changed_when: true

- name: Connect the registry
  ansible.builtin.import_tasks: registry.yml
  when: not ansible_check_mode
