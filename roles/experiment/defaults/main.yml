---
# meta/argument_specs.yml describes these variables.
experiment_name: all
experiment_server: ""
experiment_registry: ""
experiment_build_for: ""
experiment_platform: local
experiment_context: kind-raft-lab
experiment_namespace: raft
experiment_release_name: ""
experiment_source_dir: .
experiment_time_limit: 20m
experiment_path_command: ""
experiment_destroy_command: make destroy
