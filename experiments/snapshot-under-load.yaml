name: snapshot-under-load
lesson: A node keeps serving requests while it writes a snapshot.
nodes: 3
workload: {clients: 8, keys: 20}
steps:
  - {action: snapshot, target: all, duration: 1s, until: write_during_fault}
  - {action: snapshot, target: all, duration: 1s, until: write_during_fault}
reach: [write_during_fault]
expect: {same_leader: true, write_gap_below: 1s, lost_writes: 0, linearizable: true}
