---
# meta/argument_specs.yml describes these variables.
operations_context: kind-raft-lab
operations_namespace: raft
operations_release: raft
operations_chart: chart
operations_values: {}
operations_registry: ""
operations_unreachable_registry: ""
operations_nodes: 3
operations_backup: raft.backup
operations_keys: ""
operations_command: ansible-playbook playbooks/restore.yml
operations_healthy_timeout_s: 30
operations_ready_timeout_s: 600
