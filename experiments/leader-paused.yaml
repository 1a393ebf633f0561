name: leader-paused
lesson: A leader that wakes up after a pause learns the new term and becomes a follower.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: pause, target: leader, duration: 3s}
reach: [write_after_fault]
expect: {new_leader_within: 2s, write_gap_below: 3s, lost_writes: 0, linearizable: true}
