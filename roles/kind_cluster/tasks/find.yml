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

# Both files are readable on a stopped node too. kind writes the node's labels to the first one. The second exists once
# Kubernetes has started, and holds the admin's key.
- name: Read the owner of the cluster, and whether it has ever started
  ansible.builtin.shell:
    cmd: |
      docker cp {{ kind_cluster_name | quote }}-control-plane:/kind/kubeadm.conf - 2>/dev/null
      docker cp {{ kind_cluster_name | quote }}-control-plane:/etc/kubernetes/admin.conf - >/dev/null
  register: kind_cluster_mark
  changed_when: false
  failed_when: false
  check_mode: false

- name: Decide what happens to the cluster  # in filter_plugins/kind_cluster_filters.py
  ansible.builtin.set_fact:
    kind_cluster_plan: "{{ kind_cluster_found | kind_cluster_decide }}"
  vars:
    kind_cluster_found:
      exists: "{{ kind_cluster_nodes | length > 0 }}"
      has_our_label: "{{ ('managed-by=' ~ kind_cluster_owner) in kind_cluster_mark.stdout }}"
      has_started: "{{ 'Could not find the file' not in kind_cluster_mark.stderr }}"
      converge: "{{ kind_cluster_converge }}"

- name: Check that the cluster belongs to the lab
  ansible.builtin.assert:
    that: kind_cluster_plan != "refuse"
    fail_msg: >-
      kind cluster {{ kind_cluster_name }}: it already exists but does not belong to the lab, so it was left unchanged.
      Choose another lab_cluster_name, or remove the cluster with `kind delete cluster --name {{ kind_cluster_name }}`.
    quiet: true
