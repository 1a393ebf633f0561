---
- name: Start the cluster  # included, because it sets kind_cluster_is_new
  ansible.builtin.include_tasks: start.yml
  when: kind_cluster_is_new is not defined

- name: Add the context to the kubeconfig if it is missing
  ansible.builtin.shell:
    cmd: >-
      kubectl config get-contexts kind-{{ kind_cluster_name | quote }} ||
      kind export kubeconfig --name {{ kind_cluster_name | quote }}
  register: kind_cluster_exported
  changed_when: kind_cluster_exported.stderr is search('Set kubectl context')
  when: kind_cluster_was_used

- name: Replace the previous run's cluster
  ansible.builtin.import_tasks: replace.yml
  when: kind_cluster_is_replaced

- name: Configure the cluster
  when: not ansible_check_mode
  block:
    - name: Wait until kind has created the cluster
      ansible.builtin.command:
        argv: "{{ kind_cluster_background + ['wait', kind_cluster_log] }}"
      changed_when: false
      when: kind_cluster_is_new

    - name: Select the lab's namespace in kubectl
      ansible.builtin.command:
        argv: [kubectl, config, set-context, "kind-{{ kind_cluster_name }}", "--namespace={{ kind_cluster_namespace }}"]
      changed_when: true
      when: kind_cluster_is_new or kind_cluster_exported is changed  # noqa: no-handler

    - name: Wait until the existing cluster is ready
      ansible.builtin.command:
        argv: "{{ kind_cluster_kubectl + ['wait', 'nodes', '--all', '--for=condition=Ready', '--timeout=1s'] }}"
      register: kind_cluster_ready
      until: kind_cluster_ready.rc == 0
      retries: "{{ kind_cluster_ready_timeout_s // 3 }}"
      delay: 2
      changed_when: false
      when: not kind_cluster_is_new

    - name: Connect the registry
      ansible.builtin.import_tasks: registry.yml
