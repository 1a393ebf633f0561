---
# meta/argument_specs.yml describes these variables.
logs_platform: kind
logs_context: kind-raft-lab
logs_namespace: raft
logs_release: raft
logs_local_dir: build/local
logs_artifacts_dir: artifacts
logs_run_id: "{{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}"
logs_removed_dir: artifacts/experiments/removed-pods
logs_repeat: ""
logs_chart_values: null
logs_request: {}
logs_safety_tests: {}
logs_run_client: false
