# In the simulator, the built-in Raft sends one entry at a time in an experiment
# with this name, so that old entries reach a majority before the leader's own.
# That makes the outages longer than on real nodes.
name: figure-8
lesson: >-
  A leader commits entries from earlier terms only along with an entry from its own term (Figure 8 of the Raft paper).
nodes: 5
workload: {clients: 8, keys: 2}
steps:
  - {action: partition, target: minority, duration: 2s, until: failover}
  - {action: partition, target: minority, duration: 2s, until: failover}
  - {action: partition, target: minority, duration: 2s, until: failover}
  - {action: partition, target: minority, duration: 2s, until: failover}
  - {action: partition, target: minority, duration: 2s, until: failover}
reach: [failover]
expect: {lost_writes: 0, linearizable: true}
