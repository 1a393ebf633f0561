name: leader-lost-disk
lesson: Acknowledged writes survive the loss of the leader's disk.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: lose_disk, target: leader, duration: 1s, until: failover}
reach: [failover]
expect: {new_leader_within: 2s, voters: 3, lost_writes: 0, linearizable: true}
