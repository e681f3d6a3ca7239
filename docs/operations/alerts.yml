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
          summary: 'Group {{ $labels.group }} has no leader and cannot accept writes'
          runbook: docs/operations/no-leader.md
      - alert: BowlineMemberMissing
        expr: sum by (job, group) (bowline_serving) < max by (job, group) (bowline_members)
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'A member of group {{ $labels.group }} is down, halted or unhealthy'
          runbook: docs/operations/health.md
      - alert: BowlineCorruptFile
        expr: bowline_scrub_corrupt_files > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'A host has a corrupt file that it has not repaired; do not restart it yet'
          runbook: docs/operations/damaged-log.md
      - alert: BowlineLeaderFlaps
        expr: max by (job, group) (increase(bowline_elections_total[5m])) > 4
        labels:
          severity: warning
        annotations:
          summary: 'Group {{ $labels.group }} had more than four elections in five minutes'
          runbook: docs/operations/no-leader.md
      - alert: BowlinePeerLags
        expr: max by (job, group, peer) (min_over_time(bowline_peer_lag_entries[30s])) > 1000
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: 'Member {{ $labels.peer }} of group {{ $labels.group }} is more than 1,000 entries behind the leader'
          runbook: docs/operations/stalled.md
      - alert: BowlineSlowDisk
        expr: histogram_quantile(0.99, sum by (job, group, node, le) (rate(bowline_log_fsync_seconds_bucket[1m]))) > 0.1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The p99 fsync latency of node {{ $labels.node }} in group {{ $labels.group }} is above 100 ms'
          runbook: docs/operations/stalled.md
