---
- name: Resume the cluster
  block:
    - name: Resume the stopped or paused nodes
      ansible.builtin.command:
        argv: [docker, "{{ item.value }}", "{{ item.key }}"]
      loop: "{{ lab.cluster.idle_nodes | dict2items }}"
      changed_when: true

    - name: Add the context to the kubeconfig if it is missing
      ansible.builtin.shell:
        cmd: |
          kubectl config get-contexts {{ lab.context | quote }} && exit
          kind export kubeconfig --name {{ lab.cluster.name | quote }} &&
            kubectl config set-context {{ lab.context | quote }} --namespace={{ lab.namespace | quote }}
      register: kind_cluster_exported
      changed_when: kind_cluster_exported.stderr is search('Set kubectl context')
  rescue:
    - name: Report the error
      ansible.builtin.fail:
        msg: >-
          The cluster {{ lab.cluster.name }} does not start: {{ kind_cluster_failed | map(attribute='stderr') | join }}.
          A run without lab_converge saves its volumes and replaces it.
      vars:
        kind_cluster_failed: "{{ ansible_failed_result.results | default([ansible_failed_result]) }}"
