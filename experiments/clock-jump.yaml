name: clock-jump
lesson: A clock jump can trigger an election, but it never corrupts data.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: clock_skew, target: follower, offset: 60s, duration: 2s, until: write_during_fault}
  - {action: clock_skew, target: leader, offset: 10s, duration: 2s, until: write_during_fault}
reach: [write_during_fault]
expect: {write_gap_below: 3s, lost_writes: 0, linearizable: true}
