# Prometheus alerting rules for a scrape job named raft. The chart adapts them to its release. If one Prometheus
# monitors several clusters, give each a distinct `cluster` or `namespace` label.
groups:
  - name: raft
    rules:
      # These two series remember a cluster that Prometheus can no longer discover because its pods are gone.
      - record: raft:seen_timestamp_seconds:max
        expr: >-
          max by (cluster, namespace, job)
          (timestamp(up{job="raft"}) or last_over_time(raft:seen_timestamp_seconds:max{job="raft"}[1d]))
      - record: raft:backup_timestamp_seconds:max
        expr: >-
          max by (cluster, namespace, job)
          (raft_backup_timestamp_seconds{job="raft"}
          or last_over_time(raft:backup_timestamp_seconds:max{job="raft"}[1d]))
      # A cluster that has been gone for 30 days counts as removed.
      - alert: RaftNoLeader
        expr: >-
          max by (cluster, namespace)
          (raft_ready{job="raft"} or 0 * (raft:seen_timestamp_seconds:max{job="raft"} > time() - 30 * 86400)) == 0
          or max by (cluster, namespace) (absent(raft_ready{job="raft"} or raft:seen_timestamp_seconds:max{job="raft"}))
        for: 30s
        labels: {severity: critical}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: The cluster has no leader, so it cannot serve reads or writes.
      - alert: RaftNoFailureTolerated
        expr: >-
          min by (cluster, namespace) (raft_failures_tolerated{job="raft"}) == 0
          and max by (cluster, namespace) (raft_voters{job="raft"}) > 2
        for: 2m
        labels: {severity: critical}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: If one more voter fails, the cluster loses quorum.
      - alert: RaftVoterMissing
        expr: max by (cluster, namespace) (raft_voters_silent{job="raft"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: "Voters not responding to the leader: {{ $value }}."
      - alert: RaftNodeBehind
        expr: >-
          raft_ready{job="raft"} == 0
          and on (cluster, namespace) max by (cluster, namespace) (raft_ready{job="raft"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: "{{ $labels.instance }} is running, but is not catching up with the leader."
      # The series disappears while a follower briefly catches up, or has another bottleneck.
      - alert: RaftFollowerLagging
        expr: max_over_time(raft_peer_backlog_bytes{job="raft"}[1m])
        for: 2m
        labels: {severity: warning}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: "{{ $labels.peer }} lags by {{ $value | humanize1024 }}B. Bottleneck: {{ $labels.bottleneck }}."
      - alert: RaftSlowDisk
        expr: >-
          rate(raft_sync_seconds_sum{job="raft"}[5m]) / rate(raft_sync_seconds_count{job="raft"}[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: "Syncs on {{ $labels.instance }} take {{ $value | humanizeDuration }}. Every write waits for a sync."
      - alert: RaftDataDeleted
        expr: raft_disk{job="raft", raft_disk="deleted"} == 1
        labels: {severity: critical}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: "The data directory of {{ $labels.instance }} was deleted. Its data exists only in memory."
      - alert: RaftFileDamaged
        expr: raft_damaged_files{job="raft"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: "{{ $labels.instance }} has not repaired a damaged file, so it may be unable to restart."
      - alert: RaftSnapshotFailing
        expr: raft_snapshot_failed{job="raft"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: >-
            {{ $labels.instance }} cannot take a
            snapshot{{ with $labels.field }} that restores the field {{ . }}{{ end }}, so its log keeps growing.
      - alert: RaftDiskNearlyFull
        expr: raft_disk_free_bytes{job="raft"} / raft_disk_bytes{job="raft"} < 0.1
        for: 1m
        labels: {severity: warning}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: "The disk on {{ $labels.instance }} has {{ $value | humanizePercentage }} free space."
      - alert: RaftMemoryNearlyFull
        expr: raft_memory_bytes{job="raft"} / (raft_memory_limit_bytes{job="raft"} > 0) > 0.65
        for: 1m
        labels: {severity: warning}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: "{{ $labels.instance }} is using {{ $value | humanizePercentage }} of its memory limit."
      - alert: RaftFrequentElections
        expr: sum by (cluster, namespace) (increase(raft_elections_total{job="raft"}[10m])) > 5
        labels: {severity: warning}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: "{{ $value | humanize }} elections in ten minutes. Each one briefly blocks writes."
      # Eight days suits weekly backups. The chart adjusts the number to its schedule.
      - alert: RaftBackupTooOld
        expr: >-
          time() - max by (cluster, namespace) (raft:backup_timestamp_seconds:max{job="raft"}) > 8 * 86400
          unless max by (cluster, namespace) (raft:seen_timestamp_seconds:max{job="raft"}) < time() - 30 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook: docs/operate/operations.md#react-to-an-alert
          summary: "The last backup is {{ $value | humanizeDuration }} old."
