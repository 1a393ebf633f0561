name: no-majority
lesson: Without any majority the cluster accepts no write, and it continues when the network returns.
nodes: 5
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: all, duration: 4s}
reach: [write_without_quorum]
expect: {write_gap_above: 3s, lost_writes: 0, linearizable: true}
