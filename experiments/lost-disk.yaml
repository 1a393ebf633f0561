name: lost-disk
lesson: A node that lost its disk forgot its votes, so it returns as a learner before it votes again.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: lose_disk, target: follower, duration: 1s}
reach: [write_after_fault]
expect: {same_leader: true, voters: 3, lost_writes: 0, linearizable: true}
