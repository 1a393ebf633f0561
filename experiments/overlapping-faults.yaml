name: overlapping-faults
lesson: Acknowledged writes survive crashes, network faults and slow disks that happen at the same time.
nodes: 5
workload: {clients: 8, keys: 20}
duration: 40s  # the steps are drawn at random for this long
steps:
  - {action: kill, target: all, duration: 500ms}
  - {action: kill, target: random_majority, duration: 500ms}
  - {action: power_failure, target: all, duration: 500ms}
  - {action: power_failure, target: random_minority, duration: 500ms}
  - {action: pause, target: random_minority, duration: 2500ms}

  - {action: partition, target: random_minority, duration: 4s}
  - {action: partition, target: random_minority, direction: to, duration: 4s}
  - {action: drop, target: all, share: 0.1, duration: 4s}
  - {action: delay, target: random_majority, latency: 100ms, duration: 4s}

  - {action: slow_disk, target: all, latency: 20ms, duration: 15s}
  - {action: slow_disk, target: random_minority, latency: 100ms, duration: 10s}
reach: [write_during_fault, write_after_fault]
expect: {lost_writes: 0, linearizable: true}
