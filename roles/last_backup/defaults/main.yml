---
# meta/argument_specs.yml describes these variables.
last_backup_dir: artifacts
last_backup_source_dir: .
last_backup_local_dir: ""
last_backup_context: kind-raft-lab
last_backup_namespace: ""
last_backup_release: ""
last_backup_timeout_s: 120
last_backup_destroy_command: make destroy
