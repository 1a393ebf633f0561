name: failing-disk
lesson: A node never acknowledges data that its disk failed to store, so disk errors do not lose writes.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: failing_disk, target: all, duration: 3s}
  - {action: power_failure, target: all, at: 2s, duration: 1s}
reach: [rollback]
expect: {lost_writes: 0, linearizable: true}
