name: duplicated-messages
lesson: Receiving a message twice has the same effect as receiving it once.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: duplicate, target: all, share: 0.5, duration: 4s, until: write_during_fault}
reach: [write_during_fault]
expect: {same_leader: true, write_gap_below: 1s, lost_writes: 0, linearizable: true}
