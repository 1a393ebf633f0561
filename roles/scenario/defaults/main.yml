---
# meta/argument_specs.yml describes these variables.
scenario_platform: kind
scenario_context: kind-raft-lab
scenario_namespace: raft
scenario_release: raft
scenario_chart: chart
scenario_local_dir: build/local
scenario_source_dir: .
scenario_timeout_s: 300
scenario_lines_shown: 60
scenario_fail_now: true
scenario_new_cluster: false
