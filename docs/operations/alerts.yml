# Prometheus rules for Bowline; see metrics.md.
groups:
  - name: bowline
    rules:
      - alert: BowlineNoLeader
        expr: max by (job, group) (bowline_leading) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: 'group {{ $labels.group }} has no leader: it takes no write'
          runbook: docs/operations/no-leader.md
      - alert: BowlineMemberMissing
        expr: sum by (job, group) (bowline_serving) < max by (job, group) (bowline_members)
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'a member of group {{ $labels.group }} is down, has halted or does not serve'
          runbook: docs/operations/health.md
      - alert: BowlineLeaderFlaps
        expr: max by (job, group) (increase(bowline_elections_total[5m])) > 4
        labels:
          severity: warning
        annotations:
          summary: 'group {{ $labels.group }} changes its leader again and again'
          runbook: docs/operations/no-leader.md
      - alert: BowlinePeerLags
        expr: max by (job, group, peer) (min_over_time(bowline_peer_lag_entries[30s])) > 1000
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.peer }} of group {{ $labels.group }} stays far behind its leader'
          runbook: docs/operations/stalled.md
      - alert: BowlineSlowDisk
        expr: histogram_quantile(0.99, sum by (job, group, node, le) (rate(bowline_log_fsync_seconds_bucket[1m]))) > 0.1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'the disk of {{ $labels.node }} in group {{ $labels.group }} is slow'
          runbook: docs/operations/stalled.md
