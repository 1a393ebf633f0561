---
- name: Wait for kind if an interrupted run has left it running
  ansible.builtin.command:
    argv: "{{ kind_cluster_background + ['wait', kind_cluster_log] }}"
  changed_when: false
  failed_when: false
  when: kind_cluster_log is exists

- name: List the cluster's nodes  # by kind's label
  ansible.builtin.command:
    argv:
      - docker
      - ps
      - --all
      - --filter=label=io.x-k8s.kind.cluster={{ kind_cluster_name }}
      - "--format={{ '{{.Names}} {{.State}}' }}"
  register: kind_cluster_older
  changed_when: false
  check_mode: false

- name: Check the owner of the cluster
  when: kind_cluster_older.stdout_lines | length > 0
  block:
    # kind writes a node's labels to this file before Kubernetes starts. It is readable on a stopped node too.
    - name: Read the owner of the cluster
      ansible.builtin.command:
        argv: [docker, cp, "{{ kind_cluster_name }}-control-plane:/kind/kubeadm.conf", "-"]
      register: kind_cluster_mark
      changed_when: false
      failed_when: false
      check_mode: false

    - name: Check whether Kubernetes has ever started in it
      ansible.builtin.command:
        argv: [docker, cp, "{{ kind_cluster_name }}-control-plane:/etc/kubernetes/admin.conf", "-"]
      register: kind_cluster_admin
      no_log: true  # the file contains the admin key
      changed_when: false
      failed_when: false
      check_mode: false

    - name: Check that the cluster belongs to the lab
      ansible.builtin.assert:
        that: ('managed-by=' ~ kind_cluster_owner) in kind_cluster_mark.stdout or kind_cluster_never_started
        fail_msg: >-
          kind cluster {{ kind_cluster_name }}: it already exists but does not belong to the lab, so it was left
          unchanged. Choose another lab_cluster_name, or remove the cluster with `kind delete cluster --name {{
          kind_cluster_name }}`.
        quiet: true
