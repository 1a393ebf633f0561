name: leader-removed
lesson: 'A leader can remove itself: it leads until the change is committed and then steps down.'
nodes: 5
workload: {clients: 4, keys: 5}
steps:
  - {action: remove_member, target: leader, duration: 3s, until: failover}
reach: [failover]
expect: {new_leader_within: 2s, voters: 4, lost_writes: 0, linearizable: true}
