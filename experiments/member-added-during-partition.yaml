name: member-added-during-partition
lesson: A membership change needs only a majority, and a partitioned node learns of it later.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: follower, duration: 5s}
  - {action: add_member, at: 1s, duration: 3s, until: write_during_fault}
reach: [write_during_fault]
expect: {same_leader: true, voters: 4, write_gap_below: 2s, lost_writes: 0, linearizable: true}
