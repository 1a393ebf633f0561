name: slow-network
lesson: Network latency slows down writes, but does not trigger an election as long as heartbeats arrive in time.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: delay, target: all, latency: 50ms, duration: 4s, until: write_during_fault}
reach: [write_during_fault]
expect: {same_leader: true, write_gap_below: 2s, lost_writes: 0, linearizable: true}
