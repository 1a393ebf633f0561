---
# site.yml calls `start` and `replace` earlier, so that the cluster boots during other steps. This does what is left.
- name: Find the previous run's cluster, and start creating or resuming one
  ansible.builtin.include_tasks: start.yml
  when: kind_cluster_configured is not defined

- name: Delete the previous run's cluster, and start creating another
  ansible.builtin.include_tasks: replace.yml
  when: kind_cluster_plan == "replace"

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
  always:
    - name: Note that kind has exited
      ansible.builtin.set_fact:
        kind_cluster_in_background: ""

- name: Connect the registry
  ansible.builtin.import_tasks: registry.yml
  when: not ansible_check_mode

- name: Wait until the cluster is ready  # a release can wait for one machine, but would not spread over late workers
  ansible.builtin.command:
    argv: "{{ kind_cluster_kubectl + ['wait', 'nodes', '--all', '--for=condition=Ready', '--timeout=1s'] }}"
  register: kind_cluster_ready
  until: kind_cluster_ready.rc == 0
  retries: "{{ kind_cluster_ready_timeout_s // 3 }}"
  delay: 2
  changed_when: false
  when: kind_cluster_plan == "keep" or kind_cluster_workers > 0 or kind_cluster_must_be_ready
