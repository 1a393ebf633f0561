name: bridge-partition
lesson: One node that can reach both halves of a cluster is enough to form a majority.
nodes: 5
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: bridge, duration: 5s, until: write_during_fault}
reach: [write_during_fault]
expect: {write_gap_below: 4s, lost_writes: 0, linearizable: true}
