---
# meta/argument_specs.yml describes these variables.
last_backup_dir: artifacts
last_backup_local_dir: ""
last_backup_context: kind-raft-lab
last_backup_namespace: ""
last_backup_release: ""
last_backup_kind_cluster: ""
last_backup_timeout_s: 15
last_backup_restore_command: ansible-playbook playbooks/restore.yml
last_backup_skip_option: --skip-tags=
