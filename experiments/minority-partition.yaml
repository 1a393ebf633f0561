name: minority-partition
lesson: The majority side of a partition elects a leader and keeps working.
nodes: 5
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: minority, duration: 5s, until: failover}
reach: [failover]
expect: {new_leader_within: 2s, write_gap_below: 3s, lost_writes: 0, linearizable: true}
