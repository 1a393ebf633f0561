---
# meta/argument_specs.yml describes these variables.
validate_dir: artifacts/latest
validate_local_dir: build/local
validate_failure_before: ""
validate_path_command: ""
validate_destroy_command: make destroy
validate_platform: ""
validate_context: ""
validate_release: raft
validate_namespace: raft
validate_nodes_run: false
validate_pass_file: artifacts/.passed
validate_tested: ""
