---
# Follows https://kind.sigs.k8s.io/docs/user/local-registry/. The registry joins kind's network, and each node maps
# localhost:5001, the default of the chart, to the registry.
- name: Connect the registry to kind's network
  ansible.builtin.command:
    argv: [docker, network, connect, kind, "{{ lab.registry.name }}"]
  register: kind_cluster_connected
  changed_when: kind_cluster_connected.rc == 0
  failed_when: kind_cluster_connected.rc != 0 and 'already' not in kind_cluster_connected.stderr

- name: Set the registry address on each node
  ansible.builtin.shell:
    cmd: |
      set -e
      nodes=$(kind get nodes --name {{ lab.cluster.name | quote }})
      for node in $nodes; do
        docker exec "$node" sh -c {{ kind_cluster_script | quote }} sh {{ kind_cluster_hosts_toml | quote }}
      done
  register: kind_cluster_hosts
  changed_when: kind_cluster_hosts.stdout != ""
  vars:
    kind_cluster_script: >-
      mkdir -p {{ kind_cluster_certs_dir }} && cd {{ kind_cluster_certs_dir }} &&
      if [ "$1" != "$(cat hosts.toml)" ]; then echo "$1" | tee hosts.toml; fi
    kind_cluster_hosts_toml: |-
      server = "http://{{ lab.registry.name }}:5000"
      [host."http://{{ lab.registry.name }}:5000"]
    kind_cluster_certs_dir: /etc/containerd/certs.d/localhost:5001
