name: follower-down
lesson: Two of three nodes are a majority, so writes continue without the third.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: kill, target: follower, duration: 4s, until: write_during_fault}
reach: [write_during_fault]
expect: {same_leader: true, write_gap_below: 1s, lost_writes: 0, linearizable: true}
