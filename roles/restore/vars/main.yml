---
restore_timeout_s: 600

# Other charts in the release may also have the component `server`, but not this annotation.
restore_nodes: >-
  {{ (restore_listed.stdout | from_json)['items']
     | selectattr('metadata.annotations.raft-zmq/replicas', 'defined') | first }}
restore_statefulset: statefulset/{{ restore_nodes.metadata.name }}
restore_raftctl: "{{ lab.kubectl + ['exec', '--stdin', restore_statefulset, '--container=raft', '--', 'raftctl'] }}"
