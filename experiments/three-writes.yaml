name: three-writes
lesson: A healthy cluster commits operations one after another.
nodes: 3
workload: {clients: 1, keys: 1}
steps: []
reach: [read_after_write]
expect: {acknowledged_writes: 3, same_leader: true, lost_writes: 0, linearizable: true}
