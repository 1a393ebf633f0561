---
# meta/argument_specs.yml describes these variables.
kind_cluster_name: raft-lab
kind_cluster_owner: raft-zmq-lab
kind_cluster_workers: 0
kind_cluster_ready_timeout_s: 180
kind_cluster_must_be_ready: true
kind_cluster_node_image: ""
kind_cluster_namespace: raft
kind_cluster_network: kind
kind_cluster_registry: raft-lab-registry
kind_cluster_registry_port: 5001
kind_cluster_build_dir: build
kind_cluster_converge: false
kind_cluster_destroy_command: make destroy
