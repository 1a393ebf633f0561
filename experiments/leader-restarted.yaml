name: leader-restarted
lesson: A graceful shutdown of the leader preserves every acknowledged write.
nodes: 3
workload: {clients: 4, keys: 5}
steps:
  - {action: restart, target: leader, duration: 2s, until: failover}
reach: [failover]
expect: {new_leader_within: 2s, write_gap_below: 3s, lost_writes: 0, linearizable: true}
