name: leader-restarted
lesson: A leader that is asked to stop leaves no acknowledged write behind.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: restart, target: leader, duration: 2s, until: failover}
reach: [failover]
expect: {new_leader_within: 2s, write_gap_below: 3s, lost_writes: 0, linearizable: true}
