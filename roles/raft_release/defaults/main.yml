---
# meta/argument_specs.yml describes these variables.
raft_release_context: kind-raft-lab
raft_release_namespace: raft
raft_release_name: raft
raft_release_owner: raft-zmq-lab
raft_release_checkout: .
raft_release_chart: chart
raft_release_nodes: 3
raft_release_registry: localhost:5001
raft_release_tag: ""
raft_release_values: {}
raft_release_conflicts: []
raft_release_gets_client: false
raft_release_ready_timeout_s: 180
raft_release_converge: false
raft_release_new_cluster: false
raft_release_dump_dir: "artifacts/{{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}"
