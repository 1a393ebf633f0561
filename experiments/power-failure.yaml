name: power-failure
lesson: Acknowledged writes survive a cluster-wide power failure, because each one is on a majority of disks.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: power_failure, target: all, duration: 1s}
reach: [rollback]
expect: {new_leader_within: 3s, lost_writes: 0, linearizable: true}
