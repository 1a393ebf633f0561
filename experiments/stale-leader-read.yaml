name: stale-leader-read
lesson: A leader that was replaced while paused serves no stale reads, because it checks with a majority first.
nodes: 3
workload: {clients: 12, keys: 1}
steps:
  - {action: pause, target: leader, duration: 2500ms, until: old_leader_read}
  - {action: pause, target: leader, duration: 2500ms, until: old_leader_read}
  - {action: pause, target: leader, duration: 2500ms, until: old_leader_read}
  - {action: pause, target: leader, duration: 2500ms, until: old_leader_read}
reach: [old_leader_read]
expect: {new_leader_within: 2s, lost_writes: 0, linearizable: true}
