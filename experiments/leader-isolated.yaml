name: leader-isolated
lesson: A leader that cannot reach a majority commits nothing.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: leader, direction: both, duration: 5s, until: failover}
reach: [failover]
expect: {new_leader_within: 2s, write_gap_below: 3s, lost_writes: 0, linearizable: true}
