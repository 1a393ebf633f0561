name: rolling-restart
lesson: Restarting one node after the other interrupts clients only for a moment.
nodes: 3
workload: {clients: 8, keys: 5}
steps:
  - {action: restart, target: n1, duration: 1s}
  - {action: restart, target: n2, at: 3s, duration: 1s}
  - {action: restart, target: n3, at: 6s, duration: 1s}
reach: [write_after_fault]
expect: {write_gap_below: 2s, lost_writes: 0, linearizable: true}
