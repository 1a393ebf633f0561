---
# meta/argument_specs.yml describes these variables.
simulate_source_dir: .
simulate_raft: ""
simulate_fail_now: true
