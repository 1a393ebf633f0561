---
last_backup_file: >-
  {{ last_backup_dir }}/{{ now(utc=true, fmt='%Y%m%dT%H%M%SZ') }}-{{ last_backup_name | replace('/', '.') }}.backup
last_backup_advice: >-
  Nothing was deleted. To delete the lab and its data without a backup, run `{{ last_backup_destroy_command }}`.

last_backup_labels:
  - app.kubernetes.io/component=server
  - "!raft-zmq/disposable"
  - "{{ 'app.kubernetes.io/instance=' ~ last_backup_release if last_backup_release else '' }}"

# The container identifies the nodes, because the labels with the chart's name change if it is a subchart with an alias.
last_backup_each_release: >-
  {range .items[?(@.spec.template.spec.containers[0].name=="raft")]}
  {.metadata.namespace}/{.metadata.labels.app\.kubernetes\.io/instance}
  {end}
