name: first-leader
lesson: Nodes that start at the same time elect exactly one leader.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: restart, target: all, duration: 1s}
reach: [write_after_fault]
expect: {new_leader_within: 3s, lost_writes: 0, linearizable: true}
