# Input for promtool; see AlertRulesTest. Samples are one minute apart.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a node halts, and two of three certificates are near their end
    interval: 1m
    input_series:
      - {series: 'bowline_halted{instance="a"}', values: 0 1x9}
      - {series: 'bowline_halted{instance="b"}', values: 0x10}
      - {series: 'bowline_certificate_left_days{instance="a"}', values: 13x10}
      - {series: 'bowline_certificate_left_days{instance="b"}', values: 0.5x10}
      - {series: 'bowline_certificate_lifetime_days{instance="b"}', values: 1x10}
      - {series: 'bowline_certificate_left_days{instance="c"}', values: 0.1x10}
      - {series: 'bowline_certificate_lifetime_days{instance="c"}', values: 1x10}
    promql_expr_test:
      - expr: count by (alertname, instance, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineNodeHalted", instance="a", severity="critical"}', value: 1}
          - {labels: '{alertname="BowlineCertificateExpires", instance="a", severity="warning"}', value: 1}
          - {labels: '{alertname="BowlineCertificateExpires", instance="c", severity="warning"}', value: 1}

  - name: a leader stays in office without serving
    interval: 1m
    input_series:
      - {series: 'bowline_leading{group="full",node="n1"}', values: 1x10}
      - {series: 'bowline_serving{group="full",node="n1"}', values: 0x10}
      - {series: 'bowline_leading{group="full",node="n2"}', values: 0x10}
      - {series: 'bowline_serving{group="full",node="n2"}', values: 1x10}
      - {series: 'bowline_leading{group="starting",node="n1"}', values: 1x10}
      - {series: 'bowline_serving{group="starting",node="n1"}', values: 0x10}
      - {series: 'bowline_serving{group="starting",node="n2"}', values: 1x10}
      - {series: 'bowline_serving{group="starting",node="n3"}', values: 1x10}
      - {series: 'bowline_leading{group="degraded",node="n1"}', values: 1x10}
      - {series: 'bowline_serving{group="degraded",node="n1"}', values: 1x10}
      - {series: 'bowline_leading{group="degraded",node="n2"}', values: 0x10}
      - {series: 'bowline_serving{group="degraded",node="n2"}', values: 0x10}
    promql_expr_test:
      - expr: count by (alertname, group) (ALERTS{alertstate="firing",severity="critical"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="BowlineLeaderNotServing", group="full"}', value: 1}

  - name: all hosts restart and answer scrapes, but open no group
    interval: 1m
    input_series:
      - {series: 'up{job="stuck"}', values: 1 1 0 1 0 1 0 1 0 1 0}
      - {series: 'bowline_serving{job="stuck"}', values: 1 1 stale}
      - {series: 'up{job="restarted"}', values: 1x10}
      - {series: 'bowline_serving{job="restarted"}', values: 1 1 stale 1x7}
      - {series: 'up{job="retired"}', values: 1 1 stale}
      - {series: 'bowline_serving{job="retired"}', values: 1 1 stale}
    promql_expr_test:
      - expr: count by (alertname, job) (count_over_time(ALERTS{alertstate="firing"}[10m]))
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineNoGroupOpen", job="stuck"}', value: 1}

  - name: a removed node keeps running
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_members{node="n1"}', values: 2x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_leading{node="n3"}', values: 0x10}
      - {series: 'bowline_members{node="n3"}', values: 0x10}
      - {series: 'bowline_serving{node="n3"}', values: 0x10}
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m])) > bool 0
        eval_time: 10m
        exp_samples: []

  - name: a halted node has not learned of its removal
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_members{node="n1"}', values: 2x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_leading{node="n3"}', values: 0x10}
      - {series: 'bowline_members{node="n3"}', values: 3x10}
      - {series: 'bowline_serving{node="n3"}', values: 0x10}
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m])) > bool 0
        eval_time: 10m
        exp_samples: []

  - name: only a removed node is left of a destroyed group
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n3"}', values: 0x10}
      - {series: 'bowline_members{node="n3"}', values: 0x10}
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m])) > bool 0
        eval_time: 10m
        exp_samples: []

  - name: a new learner catches up
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_members{node="n1"}', values: 3x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_peer_joining{node="n1",peer="n3"}', values: 1x10}
      - {series: 'bowline_peer_lag_entries{node="n1",peer="n3"}', values: 90000-5000x10}
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m])) > bool 0
        eval_time: 10m
        exp_samples: []

  - name: five nodes restart in turn
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_members{node="n1"}', values: 5x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_serving{node="n3"}', values: 1x10}
      - {series: 'bowline_serving{node="n4"}', values: 1x10}
      - {series: 'bowline_serving{node="n5"}', values: 1x10}
      - {series: 'bowline_elections_total{node="n1"}', values: 0 0 0 1 2 3 4 5 5 5 5}
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m])) > bool 0
        eval_time: 10m
        exp_samples: []

  - name: a member is down
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_members{node="n1"}', values: 3x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_peer_lag_entries{node="n1",peer="n3"}', values: 0+5000x10}
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m])) > bool 0
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineMemberMissing"}', value: 1}
          - {labels: '{alertname="BowlinePeerLags"}', value: 1}

  - name: no node leads
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 0x10}
      - {series: 'bowline_members{node="n1"}', values: 3x10}
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m])) > bool 0
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineNoLeader"}', value: 1}

  - name: bootstrap never completes
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 0x10}
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m])) > bool 0
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineNoLeader"}', value: 1}

  - name: the leader keeps changing
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_members{node="n1"}', values: 3x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_serving{node="n3"}', values: 1x10}
      - {series: 'bowline_elections_total{node="n1"}', values: 0+2x10}
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m])) > bool 0
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineLeaderFlaps"}', value: 1}

  - name: a disk is slow and has a corrupt file
    interval: 1m
    input_series:
      - {series: 'bowline_scrub_corrupt_files{node="n1"}', values: 1x10}
      - {series: 'bowline_log_fsync_seconds_bucket{node="n1",le="0.1"}', values: 0x10}
      - {series: 'bowline_log_fsync_seconds_bucket{node="n1",le="1"}', values: 0+60x10}
      - {series: 'bowline_log_fsync_seconds_bucket{node="n1",le="+Inf"}', values: 0+60x10}
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m])) > bool 0
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineCorruptFile"}', value: 1}
          - {labels: '{alertname="BowlineSlowDisk"}', value: 1}

  - name: one replica diverges
    interval: 1m
    input_series:
      - {series: 'bowline_diverged_peers{group="g",node="n1"}', values: 0x4 1x5}
      - {series: 'bowline_diverged_peers{group="g",node="n2"}', values: 0x4 2x5}
      - {series: 'bowline_diverged_peers{group="other",node="n2"}', values: 0x10}
    alert_rule_test:
      - {eval_time: 4m, alertname: BowlineReplicasDiverged, exp_alerts: []}
      - eval_time: 5m
        alertname: BowlineReplicasDiverged
        exp_alerts:
          - exp_labels: {group: g, severity: critical}
            exp_annotations:
              summary: Replicas of group g have diverged; run bowline doctor before you restart a node
              runbook: docs/operations/diverged.md

  - name: handlers throw before the first scrape, later, or not after a restart
    interval: 1m
    input_series:
      - {series: 'bowline_database_handler_exceptions{group="early",node="n1"}', values: 3x40}
      - {series: 'bowline_database_handler_exceptions{group="late",node="n1"}', values: 0x19 1x15 0x5}
    promql_expr_test:
      - expr: count by (group) (ALERTS{alertname="BowlineHandlerThrows"})
        eval_time: 5m
        exp_samples: [{labels: '{group="early"}', value: 1}]
      - expr: count by (group) (ALERTS{alertname="BowlineHandlerThrows"})
        eval_time: 25m
        exp_samples: [{labels: '{group="late"}', value: 1}]
      - {expr: 'ALERTS{alertname="BowlineHandlerThrows"}', eval_time: 39m, exp_samples: []}

  - name: a service begins to use an undeclared table
    interval: 1m
    input_series:
      - {series: 'bowline_database_undeclared_tables{group="g",node="n1"}', values: 0x3 1x3}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="BowlineUndeclaredTable"}', eval_time: 2m, exp_samples: []}
      - expr: count by (group) (ALERTS{alertname="BowlineUndeclaredTable"})
        eval_time: 5m
        exp_samples: [{labels: '{group="g"}', value: 1}]

  - name: work fails briefly on one node and persistently on another
    interval: 1m
    input_series:
      - {series: 'bowline_failing_work{group="g",node="n1"}', values: 1x3 0 1x4}
      - {series: 'bowline_failing_work{group="g",node="n2"}', values: 1x3 2x5}
    alert_rule_test:
      - eval_time: 8m
        alertname: BowlineWorkFailing
        exp_alerts:
          - exp_labels: {group: g, node: n2, severity: warning}
            exp_annotations:
              summary: Background work of node n2 in group g keeps failing; run bowline doctor
              runbook: docs/operations/health.md#failing-work

  - name: two members lose their databases before their first scrapes, and one member does so twice
    interval: 1m
    input_series:
      - {series: 'bowline_database_loss_timestamp{group="g",node="n1"}', values: _x5 290x5 0x60}
      - {series: 'bowline_database_loss_timestamp{group="g",node="n2"}', values: _x20 1190x50}
      - {series: 'bowline_database_loss_timestamp{group="g",node="n3"}', values: 0x70}
      - {series: 'bowline_database_loss_timestamp{group="other",node="n1",instance="a"}', values: _x5 290x5}
      - {series: 'bowline_database_loss_timestamp{group="other",node="n1",instance="b"}', values: _x15 890x55}
    alert_rule_test:
      - {eval_time: 19m, alertname: BowlineDatabaseLossesRepeat, exp_alerts: []}
      - {eval_time: 66m, alertname: BowlineDatabaseLossesRepeat, exp_alerts: []}
    promql_expr_test:
      - expr: count by (alertname, group) (ALERTS{alertstate="firing"})
        eval_time: 21m
        exp_samples:
          - {labels: '{alertname="BowlineDatabaseLossesRepeat",group="g"}', value: 1}

  - name: two leaders each replace a replica, and autopilot is blocked briefly in another group
    interval: 1m
    input_series:
      - {series: 'bowline_autopilot_actions_total{group="g",node="n1",action="replace"}', values: 0x9 1x10 0x20}
      - {series: 'bowline_autopilot_actions_total{group="g",node="n2",action="replace"}', values: 0x29 1x11}
      - {series: 'bowline_autopilot_actions_total{group="other",node="n1",action="add"}', values: 0+1x40}
      - {series: 'bowline_autopilot_blocked{group="g",node="n1"}', values: 1x40}
      - {series: 'bowline_autopilot_blocked{group="other",node="n1"}', values: 1x11 0x29}
    alert_rule_test:
      - {eval_time: 29m, alertname: BowlineReplacesOften, exp_alerts: []}
      - {eval_time: 29m, alertname: BowlineAutopilotBlocked, exp_alerts: []}
    promql_expr_test:
      - expr: count by (alertname, group) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="BowlineReplacesOften",group="g"}', value: 1}
          - {labels: '{alertname="BowlineAutopilotBlocked",group="g"}', value: 1}

  - name: archives stop, move to another member, end with their group, or never existed
    interval: 1m
    input_series:
      - {series: 'bowline_archive_timestamp_seconds{group="full",node="n1"}', values: 0+60x5 300x25}
      - {series: 'bowline_archive_timestamp_seconds{group="restarted",node="n1"}', values: 0+60x5 stale}
      - {series: 'bowline_archive_timestamp_seconds{group="moved",node="n1"}', values: 0+60x5 300x25}
      - {series: 'bowline_archive_timestamp_seconds{group="moved",node="n2"}', values: _x6 360+60x25}
      - {series: 'bowline_archive_timestamp_seconds{group="destroyed",node="n1"}', values: 0+60x5 stale}
      - {series: 'bowline_term{group="full",node="n1"}', values: 1x30}
      - {series: 'bowline_term{group="restarted",node="n1"}', values: 1x30}
      - {series: 'bowline_term{group="moved",node="n1"}', values: 1x30}
      - {series: 'bowline_term{group="destroyed",node="n1"}', values: 1x5 stale}
      - {series: 'bowline_term{group="unarchived",node="n1"}', values: 1x30}
    promql_expr_test:
      - expr: count by (group) (ALERTS{alertname="BowlineArchiveStale",alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{group="full"}', value: 1}
          - {labels: '{group="restarted"}', value: 1}
