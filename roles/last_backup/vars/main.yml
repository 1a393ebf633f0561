---
last_backup_raftctl: ["{{ ansible_playbook_python }}", -m, raft_zmq.cli.ctl]
last_backup_labels:
  - app.kubernetes.io/component=server
  - "!raft-zmq/disposable"
  - "{{ 'app.kubernetes.io/instance=' ~ last_backup_release if last_backup_release else '' }}"

# The container identifies the nodes, because the labels with the chart's name change if it is a subchart with an alias.
last_backup_each_release: >-
  {range .items[?(@.spec.template.spec.containers[0].name=="raft")]}
  {.metadata.namespace}/{.metadata.labels.app\.kubernetes\.io/instance}
  {end}
