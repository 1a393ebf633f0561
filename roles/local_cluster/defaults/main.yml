---
# meta/argument_specs.yml describes these variables.
local_cluster_dir: build/local
local_cluster_nodes: 3
local_cluster_implementation: ""
local_cluster_log_level: debug
local_cluster_source_dir: .
local_cluster_backup: ""
local_cluster_converge: false
