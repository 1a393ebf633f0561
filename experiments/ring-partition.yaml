name: ring-partition
lesson: A cluster stays correct even if each node can reach only its two neighbors.
nodes: 5
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: ring, duration: 5s, until: write_during_fault}
reach: [write_during_fault]
expect: {lost_writes: 0, linearizable: true}
