name: leader-killed
lesson: When the leader fails, the other nodes elect a new one and keep every acknowledged write.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: kill, target: leader, duration: 3s, until: failover}
reach: [failover]
expect: {new_leader_within: 2s, write_gap_below: 3s, lost_writes: 0, linearizable: true}
