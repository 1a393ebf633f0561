---
# Selects the cluster whose logs are read: the one in kube_context, or the lab's. lab_playbooks is for the advice.
- name: Reject an empty context  # kubectl would use its current one
  ansible.builtin.fail:
    msg: "kube_context: expected a name from `kubectl config get-contexts`, found none. Omit it to select the lab."
  when: kube_context is defined and not kube_context

- name: Select the platform
  ansible.builtin.import_tasks: platform.yml
  when: kube_context is not defined

- name: Suggest kubectl's context if the lab has no cluster
  ansible.builtin.include_tasks: no_cluster.yml
  when: kube_context is not defined and not ansible_check_mode and (lab_lacks_kind_cluster or lab_lacks_local_nodes)
  vars:
    lab_lacks_kind_cluster: >-
      {{ lab_platform_used == 'kind' and kind_cluster_configured is not defined and not lab_platform_has_cluster }}
    lab_lacks_local_nodes: >-
      {{ lab_platform_used == 'local' and lab_platform == 'auto' and (lab_local_dir ~ '/cluster.yaml') is not exists }}
