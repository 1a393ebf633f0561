name: concurrent-writes
lesson: Concurrent operations from different clients are committed in a single order.
nodes: 3
workload: {clients: 5, keys: 1}
steps: []
reach: [concurrent_writes, read_elsewhere]
expect: {acknowledged_writes: 5, same_leader: true, lost_writes: 0, linearizable: true}
