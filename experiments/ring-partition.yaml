name: ring-partition
lesson: A cluster in which each node reaches only two neighbors stays correct.
nodes: 5
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: ring, duration: 5s, until: write_during_fault}
reach: [write_during_fault]
expect: {lost_writes: 0, linearizable: true}
