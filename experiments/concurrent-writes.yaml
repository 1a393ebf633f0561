name: concurrent-writes
lesson: Operations that clients submit at the same time are committed in one order.
nodes: 3
workload: {clients: 5, keys: 1}
steps: []
reach: [concurrent_writes]
expect: {acknowledged_writes: 5, same_leader: true, lost_writes: 0, linearizable: true}
