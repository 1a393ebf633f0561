name: leader-cannot-hear
lesson: A leader that receives no replies steps down so that another node can take over.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: partition, target: leader, direction: to, duration: 5s}
reach: [write_without_quorum]
expect: {new_leader_within: 2s, write_gap_below: 3s, lost_writes: 0, linearizable: true}
