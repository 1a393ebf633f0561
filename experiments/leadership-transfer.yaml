name: leadership-transfer
lesson: A leader can choose its successor, which is faster than waiting for an election timeout.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: transfer_leadership, duration: 2s, until: failover}
reach: [failover]
expect: {new_leader_within: 1s, write_gap_below: 1s, lost_writes: 0, linearizable: true}
