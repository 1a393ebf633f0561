name: full-disk
lesson: A follower without disk space gets no new entries, and the other nodes continue without it.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: full_disk, target: follower, duration: 4s, until: write_during_fault}
reach: [write_during_fault]
expect: {same_leader: true, write_gap_below: 1s, lost_writes: 0, linearizable: true}
