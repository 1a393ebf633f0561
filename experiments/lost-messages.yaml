name: lost-messages
lesson: Raft retransmits messages until they arrive, so it tolerates a lossy network.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: drop, target: all, share: 0.2, duration: 5s, until: write_during_fault}
reach: [write_during_fault]
expect: {write_gap_below: 4s, lost_writes: 0, linearizable: true}
