name: leaders-killed-in-a-row
lesson: Every new leader has all committed entries, no matter how often leaders fail.
nodes: 5
workload: {clients: 4, keys: 5}
steps:
  - {action: kill, target: leader, duration: 1500ms, until: failover}
  - {action: kill, target: leader, duration: 1500ms, until: failover}
  - {action: kill, target: leader, duration: 1500ms, until: failover}
  - {action: kill, target: leader, duration: 1500ms, until: failover}
reach: [failover]
expect: {new_leader_within: 2s, lost_writes: 0, linearizable: true}
