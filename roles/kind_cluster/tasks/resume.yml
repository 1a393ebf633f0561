---
- name: Check the size of the existing cluster
  ansible.builtin.assert:
    that: kind_cluster_nodes | length == kind_cluster_workers + 1
    fail_msg: >-
      kind cannot resize a cluster: {{ kind_cluster_name }} has {{ kind_cluster_nodes | length - 1 }} workers, but
      lab_cluster_workers is {{ kind_cluster_workers }}. Change the setting, or run without lab_converge, which deletes
      the data.
    quiet: true

- name: Resume the stopped or paused nodes
  ansible.builtin.command:
    argv: [docker, "{{ 'unpause' if kind_cluster_nodes[item] == 'paused' else 'start' }}", "{{ item }}"]
  loop: "{{ kind_cluster_idle_nodes }}"
  register: kind_cluster_resumed
  changed_when: true
  failed_when: false

- name: Check that the nodes have resumed
  ansible.builtin.fail:
    msg: >-
      The cluster {{ kind_cluster_name }} does not start: {{ item.stderr }}. A run without lab_converge saves its
      volumes and replaces it.
  loop: "{{ kind_cluster_resumed.results | selectattr('rc') }}"

- name: Add the context to the kubeconfig if it is missing
  ansible.builtin.shell:
    cmd: |
      kubectl config get-contexts kind-{{ kind_cluster_name | quote }} && exit
      kind export kubeconfig --name {{ kind_cluster_name | quote }} &&
        {{ kind_cluster_select_namespace | map('quote') | join(' ') }}
  register: kind_cluster_exported
  changed_when: kind_cluster_exported.stderr is search('Set kubectl context')
