name: follower-isolated
lesson: A follower that rejoins after a partition does not disrupt the leader, because it holds a pre-vote first.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: follower, duration: 4s, until: write_during_fault}
reach: [write_during_fault]
expect: {same_leader: true, write_gap_below: 1s, lost_writes: 0, linearizable: true}
