name: slow-disk
lesson: A follower with a slow disk does not slow down writes, because a majority is enough.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: slow_disk, target: follower, latency: 200ms, duration: 4s, until: write_during_fault}
reach: [write_during_fault]
expect: {write_gap_below: 2s, lost_writes: 0, linearizable: true}
