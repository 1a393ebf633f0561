---
# Follows https://kind.sigs.k8s.io/docs/user/local-registry/. The registry joins kind's network, and each node maps
# localhost:PORT to the registry.
- name: Connect the registry to kind's network
  ansible.builtin.command:
    argv: [docker, network, connect, "{{ kind_cluster_network }}", "{{ kind_cluster_registry }}"]
  register: kind_cluster_connected
  changed_when: kind_cluster_connected.rc == 0
  failed_when: kind_cluster_connected.rc != 0 and 'already' not in kind_cluster_connected.stderr

- name: List the nodes
  ansible.builtin.command:
    argv: [kind, get, nodes, --name, "{{ kind_cluster_name }}"]
  register: kind_cluster_nodes
  changed_when: false

- name: Set the registry address on each node
  ansible.builtin.command:
    argv:
      - docker
      - exec
      - --interactive
      - "{{ item }}"
      - sh
      - -c
      - >-
        mkdir -p {{ kind_cluster_certs_dir }} && cd {{ kind_cluster_certs_dir }} && wanted=$(cat) &&
        if [ "$wanted" != "$(cat hosts.toml)" ]; then echo "$wanted" | tee hosts.toml; fi
    stdin: |
      server = "http://{{ kind_cluster_registry }}:5000"
      [host."http://{{ kind_cluster_registry }}:5000"]
  loop: "{{ kind_cluster_nodes.stdout_lines }}"
  register: kind_cluster_hosts
  changed_when: kind_cluster_hosts.stdout != ""
  vars:
    kind_cluster_certs_dir: /etc/containerd/certs.d/localhost:{{ kind_cluster_registry_port }}
