name: split-votes
lesson: On a slow network, several nodes ask for votes at the same time. Each node votes once, so at most one wins.
nodes: 5
workload: {clients: 4, keys: 2}
steps:
  - {action: delay, target: all, latency: 100ms, duration: 12s}
  - {action: kill, target: leader, at: 1s, duration: 1500ms, until: failover}
  - {action: kill, target: leader, at: 4s, duration: 1500ms, until: failover}
  - {action: kill, target: leader, at: 7s, duration: 1500ms, until: failover}
reach: [failover]
expect: {lost_writes: 0, linearizable: true}
