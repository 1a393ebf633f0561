---
last_backup_raftctl: ["{{ ansible_playbook_python }}", -m, raft_zmq.cli.ctl]
last_backup_labels:
  - app.kubernetes.io/part-of=raft
  - app.kubernetes.io/component=server
  - "!raft-zmq/disposable"
  - "{{ 'app.kubernetes.io/instance=' ~ last_backup_release if last_backup_release else '' }}"
