---
- name: Boot the cluster
  ansible.builtin.command:
    argv:
      - kind
      - create
      - cluster
      - --name={{ lab.cluster.name }}  # KIND_CLUSTER_NAME would override the name in the file
      - --config={{ lab.build_dir }}/kind.yaml
  changed_when: true

- name: Make the lab's namespace the context's default
  ansible.builtin.command:
    argv: [kubectl, config, set-context, "{{ lab.context }}", "--namespace={{ lab.namespace }}"]
  changed_when: true
