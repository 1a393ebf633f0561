name: majority-down
lesson: A leader without a majority cannot commit anything.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: kill, target: majority, duration: 4s}
reach: [write_without_quorum]
expect: {write_gap_above: 3500ms, lost_writes: 0, linearizable: true}
