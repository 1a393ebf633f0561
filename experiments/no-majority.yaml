name: no-majority
lesson: Without a majority, the cluster accepts no writes. It resumes when the partition heals.
nodes: 5
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: all, duration: 4s}
reach: [write_without_quorum]
expect: {write_gap_above: 3s, lost_writes: 0, linearizable: true}
