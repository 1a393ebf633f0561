name: grow-to-five
lesson: New nodes catch up as learners before they count toward a majority.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: add_member, duration: 3s, until: write_during_fault}
  - {action: add_member, duration: 3s, until: write_during_fault}
reach: [write_during_fault]
expect: {voters: 5, write_gap_below: 2s, lost_writes: 0, linearizable: true}
