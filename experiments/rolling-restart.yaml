name: rolling-restart
lesson: Restarting the nodes one at a time interrupts clients only briefly.
nodes: 3
workload: {clients: 8, keys: 5}
steps:
  - {action: restart, target: n1, duration: 1s}
  - {action: restart, target: n2, at: 3s, duration: 1s}
  - {action: restart, target: n3, at: 6s, duration: 1s}
reach: [write_after_fault]
expect: {write_gap_below: 2s, lost_writes: 0, linearizable: true}
