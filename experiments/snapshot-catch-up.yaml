name: snapshot-catch-up
lesson: A follower that is missing compacted entries catches up from a snapshot, and can then become leader.
nodes: 3
workload: {clients: 4, keys: 20}
steps:
  - {action: pause, target: follower, duration: 1s, until: backlog}
  # Only the first follower receives the next writes, so only it can win the following election.
  - {action: kill, target: other_follower, at: 2s, duration: 4s}
  - {action: kill, target: leader, at: 5s, duration: 2s, until: failover}
reach: [snapshot_catch_up]
expect: {lost_writes: 0, linearizable: true}
