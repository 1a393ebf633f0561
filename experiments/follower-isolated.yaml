name: follower-isolated
lesson: A follower that returns from a partition does not disturb the leader, because it asks for votes in advance.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: follower, duration: 4s, until: write_during_fault}
reach: [write_during_fault]
expect: {same_leader: true, write_gap_below: 1s, lost_writes: 0, linearizable: true}
