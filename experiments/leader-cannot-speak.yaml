name: leader-cannot-speak
lesson: Followers that stop receiving heartbeats elect a new leader.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: leader, direction: from, duration: 5s, until: failover}
reach: [failover]
expect: {new_leader_within: 2s, write_gap_below: 3s, lost_writes: 0, linearizable: true}
