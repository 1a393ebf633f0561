name: lost-disk
lesson: A node that loses its disk forgets its votes, so it rejoins as a learner before it can vote again.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: lose_disk, target: follower, duration: 1s}
reach: [write_after_fault]
expect: {same_leader: true, voters: 3, lost_writes: 0, linearizable: true}
