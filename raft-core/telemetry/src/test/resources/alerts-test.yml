# Input for promtool; see AlertRulesTest. Each alert has a case named "ALERT fires ...", and a near
# miss named "ALERT stays silent ...". The query *fired lists the alerts that have fired at any time.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: BowlineNoLeader fires when no member knows a leader
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 0x10}
      - {series: 'bowline_serving{node="n1"}', values: 0x10}
      - {series: 'bowline_leader_known{node="n1"}', values: 0x10}
      - {series: 'bowline_members{node="n1"}', values: 3x10}
    promql_expr_test:
      - expr: &fired group by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineNoLeader"}', value: 1}

  - name: BowlineNoLeader fires when a follower with a stalled disk remembers the last leader
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n2"}', values: 0x10}
      - {series: 'bowline_serving{node="n2"}', values: 0x10}
      - {series: 'bowline_leader_known{node="n2"}', values: 0x10}
      - {series: 'bowline_leading{node="n3"}', values: 0x10}
      - {series: 'bowline_serving{node="n3"}', values: 0x10}
      - {series: 'bowline_leader_known{node="n3"}', values: 1x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineNoLeader"}', value: 1}

  - name: BowlineNoLeader fires when bootstrap never completes
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 0x10}
      - {series: 'bowline_serving{node="n1"}', values: 0x10}
      - {series: 'bowline_leader_known{node="n1"}', values: 0x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineNoLeader"}', value: 1}

  - name: BowlineNoLeader stays silent when the leader cannot be scraped
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1 1 stale _x3 1x4}
      - {series: 'bowline_serving{node="n1"}', values: 1 1 stale _x3 1x4}
      - {series: 'bowline_leading{node="n2"}', values: 0x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_members{node="n2"}', values: 3x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineNoLeader stays silent during an election
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 0x10}
      - {series: 'bowline_serving{node="n1"}', values: 1 1 0 1x7}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineNoLeader stays silent when only a removed node is left of a destroyed group
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n3"}', values: 0x10}
      - {series: 'bowline_serving{node="n3"}', values: 0x10}
      - {series: 'bowline_members{node="n3"}', values: 0x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineLeaderNotServing fires when the leader and half of the members are unhealthy
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n1"}', values: 0x10}
      - {series: 'bowline_leading{node="n2"}', values: 0x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="BowlineLeaderNotServing"}', value: 1}
      - expr: count by (severity) (ALERTS{alertname="BowlineLeaderNotServing",alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{severity="critical"}', value: 1}

  - name: BowlineLeaderNotServing stays silent when only the leader or only a follower is unhealthy
    interval: 1m
    input_series:
      - {series: 'bowline_leading{group="starting",node="n1"}', values: 1x10}
      - {series: 'bowline_serving{group="starting",node="n1"}', values: 0x10}
      - {series: 'bowline_serving{group="starting",node="n2"}', values: 1x10}
      - {series: 'bowline_serving{group="starting",node="n3"}', values: 1x10}
      - {series: 'bowline_serving{group="starting",node="removed"}', values: 0x10}
      - {series: 'bowline_members{group="starting",node="removed"}', values: 0x10}
      - {series: 'bowline_leading{group="degraded",node="n1"}', values: 1x10}
      - {series: 'bowline_serving{group="degraded",node="n1"}', values: 1x10}
      - {series: 'bowline_leading{group="degraded",node="n2"}', values: 0x10}
      - {series: 'bowline_serving{group="degraded",node="n2"}', values: 0x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineSeveralLeaders fires after a minute when two nodes lead and serve
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_leading{node="n2"}', values: 1x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="BowlineSeveralLeaders"}', value: 1}

  - name: BowlineSeveralLeaders stays silent when a transfer falls between the scrapes of two nodes
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x3 0x6}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_leading{node="n2"}', values: 0x2 1x7}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineSeveralLeaders stays silent when a killed leader can no longer be scraped
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x3 stale}
      - {series: 'bowline_serving{node="n1"}', values: 1x3 stale}
      - {series: 'bowline_leading{node="n2"}', values: 0x2 1x7}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineSeveralLeaders stays silent when a killed leader's series is not marked as stale
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x3}
      - {series: 'bowline_serving{node="n1"}', values: 1x3}
      - {series: 'bowline_leading{node="n2"}', values: 0x2 1x7}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineSeveralLeaders stays silent when a stalled leader has not noticed its successor
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x2 0x7}
      - {series: 'bowline_leading{node="n2"}', values: 0x2 1x7}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_leading{node="n3"}', values: 0x10}
      - {series: 'bowline_serving{node="n3"}', values: 1x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineSeveralLeaders stays silent when the leader is scraped twice
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1", instance="pod"}', values: 1x10}
      - {series: 'bowline_serving{node="n1", instance="pod"}', values: 1x10}
      - {series: 'bowline_leading{node="n1", instance="service"}', values: 1x10}
      - {series: 'bowline_serving{node="n1", instance="service"}', values: 1x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineSeveralLeaders stays silent for another group, and for a copy under another job
    interval: 1m
    input_series:
      - {series: 'bowline_leading{job="shop", group="a", node="n1"}', values: 1x10}
      - {series: 'bowline_serving{job="shop", group="a", node="n1"}', values: 1x10}
      - {series: 'bowline_leading{job="shop", group="b", node="n2"}', values: 1x10}
      - {series: 'bowline_serving{job="shop", group="b", node="n2"}', values: 1x10}
      - {series: 'bowline_leading{job="copy", group="a", node="n3"}', values: 1x10}
      - {series: 'bowline_serving{job="copy", group="a", node="n3"}', values: 1x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineSeveralLeaders stays silent for clusters in two namespaces of one job
    interval: 1m
    input_series:
      - {series: 'bowline_leading{job="pods", namespace="live", node="n1"}', values: 1x10}
      - {series: 'bowline_serving{job="pods", namespace="live", node="n1"}', values: 1x10}
      - {series: 'bowline_leading{job="pods", namespace="test", node="n2"}', values: 1x10}
      - {series: 'bowline_serving{job="pods", namespace="test", node="n2"}', values: 1x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineNoGroupOpen fires when all hosts keep restarting and open no group
    interval: 1m
    input_series:
      - {series: 'up{job="stuck"}', values: 1 1 0 1 0 1 0 1 0 1 0}
      - {series: 'bowline_serving{job="stuck"}', values: 1 1 stale}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineNoGroupOpen"}', value: 1}

  - name: BowlineNoGroupOpen stays silent after a quick restart and for a retired job
    interval: 1m
    input_series:
      - {series: 'up{job="restarted"}', values: 1x10}
      - {series: 'bowline_serving{job="restarted"}', values: 1 1 stale 1x7}
      - {series: 'up{job="retired"}', values: 1 1 stale}
      - {series: 'bowline_serving{job="retired"}', values: 1 1 stale}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineNodeHalted fires for the halted node
    interval: 1m
    input_series:
      - {series: 'bowline_halted{instance="a"}', values: 0 1x9}
      - {series: 'bowline_halted{instance="b"}', values: 0x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineNodeHalted"}', value: 1}
      - expr: count by (instance, severity) (ALERTS{alertname="BowlineNodeHalted",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="a", severity="critical"}', value: 1}

  - name: BowlineNodeHalted stays silent when a node is closed and started again
    interval: 1m
    input_series:
      - {series: 'bowline_halted{instance="a"}', values: 0 0 stale _x2 0x5}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineCertificateExpires fires within 14 days, or in the last fifth of a short lifetime
    interval: 1m
    input_series:
      - {series: 'bowline_certificate_left_days{instance="a"}', values: 13x10}
      - {series: 'bowline_certificate_left_days{instance="c"}', values: 0.1x10}
      - {series: 'bowline_certificate_lifetime_days{instance="c"}', values: 1x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineCertificateExpires"}', value: 1}
      - expr: count by (instance, severity) (ALERTS{alertname="BowlineCertificateExpires",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="a", severity="warning"}', value: 1}
          - {labels: '{instance="c", severity="warning"}', value: 1}

  - name: BowlineCertificateExpires stays silent just before those times
    interval: 1m
    input_series:
      - {series: 'bowline_certificate_left_days{instance="a"}', values: 14x10}
      - {series: 'bowline_certificate_left_days{instance="b"}', values: 0.21x10}
      - {series: 'bowline_certificate_lifetime_days{instance="b"}', values: 1x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineMemberMissing fires when a member is down
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_members{node="n1"}', values: 3x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_peer_lag_entries{node="n1",peer="n3"}', values: 0+5000x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineMemberMissing"}', value: 1}
          - {labels: '{alertname="BowlinePeerLags"}', value: 1}

  - name: BowlineMemberMissing fires although a halted leader last saw a joining learner
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_members{node="n1"}', values: 3x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_leading{node="n3"}', values: 0x10}
      - {series: 'bowline_serving{node="n3"}', values: 0x10}
      - {series: 'bowline_peer_joining{node="n3",peer="n2"}', values: 1x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineMemberMissing"}', value: 1}

  - name: BowlineMemberMissing stays silent during a quick restart
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_members{node="n1"}', values: 3x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_serving{node="n3"}', values: 1 1 stale 1x7}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineMemberMissing stays silent when a removed node keeps running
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
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineMemberMissing stays silent when a halted node has not learned of its removal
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
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineMemberMissing stays silent while a new learner catches up
    interval: 1m
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x10}
      - {series: 'bowline_members{node="n1"}', values: 3x10}
      - {series: 'bowline_serving{node="n1"}', values: 1x10}
      - {series: 'bowline_serving{node="n2"}', values: 1x10}
      - {series: 'bowline_peer_joining{node="n1",peer="n3"}', values: 1x10}
      - {series: 'bowline_peer_lag_entries{node="n1",peer="n3"}', values: 90000-5000x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineCorruptFile fires when a file stays corrupt
    interval: 1m
    input_series:
      - {series: 'bowline_scrub_corrupt_files{node="n1"}', values: 1x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineCorruptFile"}', value: 1}

  - name: BowlineCorruptFile stays silent when the repair ends within five minutes
    interval: 1m
    input_series:
      - {series: 'bowline_scrub_corrupt_files{node="n1"}', values: 0 1x4 0x4}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineWorkFailing fires when work keeps failing
    interval: 1m
    input_series:
      - {series: 'bowline_failing_work{group="g",node="n2"}', values: 1x3 2x5}
    promql_expr_test:
      - expr: *fired
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="BowlineWorkFailing"}', value: 1}
    alert_rule_test:
      - eval_time: 8m
        alertname: BowlineWorkFailing
        exp_alerts:
          - exp_labels: {group: g, node: n2, severity: warning}
            exp_annotations:
              summary: Background work of node n2 in group g keeps failing; run bowline doctor
              runbook: docs/operations/health.md#failing-work

  - name: BowlineWorkFailing stays silent when an attempt succeeds in between
    interval: 1m
    input_series:
      - {series: 'bowline_failing_work{group="g",node="n1"}', values: 1x3 0 1x4}
    promql_expr_test:
      - {expr: *fired, eval_time: 8m, exp_samples: []}

  - name: BowlineCallStuck fires when a leader without failing work performs no calls
    interval: 1m
    input_series:
      - {series: 'bowline_database_calls_oldest_seconds{group="g",node="n1"}', values: 0+60x20}
      - {series: 'bowline_leading{group="g",node="n1"}', values: 1x20}
      - {series: 'bowline_failing_work{group="g",node="n1"}', values: 0x20}
    promql_expr_test:
      - expr: *fired
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="BowlineCallStuck"}', value: 1}

  - name: BowlineCallStuck stays silent when only a lagging follower has an old call
    interval: 1m
    input_series:
      - {series: 'bowline_database_calls_oldest_seconds{group="g",node="n1"}', values: 0+60x10 0x9}
      - {series: 'bowline_leading{group="g",node="n1"}', values: 1x20}
      - {series: 'bowline_database_calls_oldest_seconds{group="g",node="n2"}', values: 0+60x20}
      - {series: 'bowline_leading{group="g",node="n2"}', values: 0x20}
    promql_expr_test:
      - {expr: *fired, eval_time: 20m, exp_samples: []}

  - name: BowlineReplicasDiverged fires as soon as a replica differs
    interval: 1m
    input_series:
      - {series: 'bowline_diverged_peers{group="g",node="n1"}', values: 0x4 1x5}
      - {series: 'bowline_diverged_peers{group="g",node="n2"}', values: 0x4 2x5}
      - {series: 'bowline_halted{group="g",node="n1"}', values: 0x10}
      - {series: 'bowline_diverged_peers{group="other",node="n2"}', values: 0x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineReplicasDiverged"}', value: 1}
      - expr: count by (group) (ALERTS{alertname="BowlineReplicasDiverged",alertstate="firing"})
        eval_time: 4m
        exp_samples: []
    alert_rule_test:
      - eval_time: 5m
        alertname: BowlineReplicasDiverged
        exp_alerts:
          - exp_labels: {group: g, severity: critical}
            exp_annotations:
              summary: Replicas of group g have diverged; run bowline doctor before you restart a node
              runbook: docs/operations/diverged.md

  - name: BowlineReplicasDiverged stays silent when only a halted node remembers a difference
    interval: 1m
    input_series:
      - {series: 'bowline_diverged_peers{node="n1"}', values: 1x10}
      - {series: 'bowline_halted{node="n1"}', values: 1x10}
      - {series: 'bowline_diverged_peers{node="n2"}', values: 0x10}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineNodeHalted"}', value: 1}

  - name: BowlineHandlerThrows fires for 15 minutes, also for exceptions before the first scrape
    interval: 1m
    input_series:
      - {series: 'bowline_database_handler_exceptions{group="early",node="n1"}', values: 3x40}
      - {series: 'bowline_database_handler_exceptions{group="late",node="n1"}', values: 0x19 1x15 0x5}
    promql_expr_test:
      - expr: *fired
        eval_time: 39m
        exp_samples:
          - {labels: '{alertname="BowlineHandlerThrows"}', value: 1}
      - expr: count by (group) (ALERTS{alertname="BowlineHandlerThrows",alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{group="early"}', value: 1}
      - expr: count by (group) (ALERTS{alertname="BowlineHandlerThrows",alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{group="late"}', value: 1}
      - expr: count by (group) (ALERTS{alertname="BowlineHandlerThrows",alertstate="firing"})
        eval_time: 39m
        exp_samples: []

  - name: BowlineHandlerThrows stays silent after a restart without exceptions
    interval: 1m
    input_series:
      - {series: 'bowline_database_handler_exceptions{node="n1"}', values: 0x4 stale _x19 0x5}
    promql_expr_test:
      - {expr: *fired, eval_time: 30m, exp_samples: []}

  - name: BowlineUndeclaredTable fires when a service begins to use one
    interval: 1m
    input_series:
      - {series: 'bowline_database_undeclared_tables{group="g",node="n1"}', values: 0x3 1x3}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineUndeclaredTable"}', value: 1}
      - expr: count by (group) (ALERTS{alertname="BowlineUndeclaredTable",alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count by (group) (ALERTS{alertname="BowlineUndeclaredTable",alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{group="g"}', value: 1}

  - name: BowlineUndeclaredTable stays silent when all tables are declared
    interval: 1m
    input_series:
      - {series: 'bowline_database_undeclared_tables{group="g",node="n1"}', values: 0x10}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineLeaderFlaps fires at eight elections among three members
    interval: 10s
    input_series:
      - {series: 'bowline_members{node="n1"}', values: 3x60}
      - {series: 'bowline_elections_total{node="n1"}', values: 0x30 1+1x7 8x22}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineLeaderFlaps"}', value: 1}

  - name: BowlineLeaderFlaps stays silent at seven elections among three members, and eleven among five
    interval: 10s
    input_series:
      - {series: 'bowline_members{group="three",node="n1"}', values: 3x60}
      - {series: 'bowline_elections_total{group="three",node="n1"}', values: 0x30 1+1x6 7x23}
      - {series: 'bowline_members{group="five",node="n1"}', values: 5x60}
      - {series: 'bowline_elections_total{group="five",node="n1"}', values: 0x30 1+1x10 11x19}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlinePeerLags fires when the leader sees a lasting lag
    interval: 15s
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x40}
      - {series: 'bowline_peer_lag_entries{node="n1",peer="n2"}', values: 1001x40}
      - {series: 'bowline_peer_lag_entries{node="n1",peer="n3"}', values: 0x40}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlinePeerLags"}', value: 1}
      - expr: count by (peer) (ALERTS{alertname="BowlinePeerLags",alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{peer="n2"}', value: 1}

  - name: BowlinePeerLags stays silent at the limit and after a burst
    interval: 15s
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 1x40}
      - {series: 'bowline_peer_lag_entries{node="n1",peer="n2"}', values: 1000x40}
      - {series: 'bowline_peer_lag_entries{node="n1",peer="n3"}', values: 0x7 9000 0x31}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlinePeerLags stays silent when only a halted leader reports the lag
    interval: 15s
    input_series:
      - {series: 'bowline_leading{node="n1"}', values: 0x40}
      - {series: 'bowline_peer_lag_entries{node="n1",peer="n3"}', values: 5000x40}
      - {series: 'bowline_leading{node="n2"}', values: 1x40}
      - {series: 'bowline_peer_lag_entries{node="n2",peer="n3"}', values: 0x40}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineSlowDisk fires when 2% of the fsyncs are slow
    interval: 15s
    input_series:
      - {series: 'bowline_log_fsync_seconds_bucket{node="n1",le="0.1"}', values: 0+980x40}
      - {series: 'bowline_log_fsync_seconds_bucket{node="n1",le="1"}', values: 0+1000x40}
      - {series: 'bowline_log_fsync_seconds_bucket{node="n1",le="+Inf"}', values: 0+1000x40}
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="BowlineSlowDisk"}', value: 1}

  - name: BowlineSlowDisk stays silent when 0.5% of the fsyncs are slow
    interval: 15s
    input_series:
      - {series: 'bowline_log_fsync_seconds_bucket{node="n1",le="0.1"}', values: 0+995x40}
      - {series: 'bowline_log_fsync_seconds_bucket{node="n1",le="1"}', values: 0+1000x40}
      - {series: 'bowline_log_fsync_seconds_bucket{node="n1",le="+Inf"}', values: 0+1000x40}
    promql_expr_test:
      - {expr: *fired, eval_time: 10m, exp_samples: []}

  - name: BowlineReplacesOften fires when two leaders each replace a replica
    interval: 1m
    input_series:
      - {series: 'bowline_autopilot_actions_total{group="g",node="n1",action="replace"}', values: 0x9 1x10 0x20}
      - {series: 'bowline_autopilot_actions_total{group="g",node="n2",action="replace"}', values: 0x29 1x11}
    promql_expr_test:
      - expr: *fired
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="BowlineReplacesOften"}', value: 1}
      - expr: count by (group) (ALERTS{alertname="BowlineReplacesOften",alertstate="firing"})
        eval_time: 29m
        exp_samples: []
      - expr: count by (group) (ALERTS{alertname="BowlineReplacesOften",alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{group="g"}', value: 1}

  - name: BowlineReplacesOften stays silent for replacements over an hour apart, and for other actions
    interval: 1m
    input_series:
      - {series: 'bowline_autopilot_actions_total{node="n1",action="replace"}', values: 0x9 1x61 2x10}
      - {series: 'bowline_autopilot_actions_total{node="n1",action="add"}', values: 0+1x80}
    promql_expr_test:
      - {expr: *fired, eval_time: 80m, exp_samples: []}

  - name: BowlineDatabaseLossesRepeat fires for an hour when two members lose their databases before their first scrapes
    interval: 1m
    input_series:
      - {series: 'bowline_database_loss_timestamp{group="g",node="n1"}', values: _x5 290x5 0x60}
      - {series: 'bowline_database_loss_timestamp{group="g",node="n2"}', values: _x20 1190x50}
      - {series: 'bowline_database_loss_timestamp{group="g",node="n3"}', values: 0x70}
    promql_expr_test:
      - expr: *fired
        eval_time: 66m
        exp_samples:
          - {labels: '{alertname="BowlineDatabaseLossesRepeat"}', value: 1}
      - expr: count by (group) (ALERTS{alertname="BowlineDatabaseLossesRepeat",alertstate="firing"})
        eval_time: 19m
        exp_samples: []
      - expr: count by (group) (ALERTS{alertname="BowlineDatabaseLossesRepeat",alertstate="firing"})
        eval_time: 21m
        exp_samples:
          - {labels: '{group="g"}', value: 1}
      - expr: count by (group) (ALERTS{alertname="BowlineDatabaseLossesRepeat",alertstate="firing"})
        eval_time: 66m
        exp_samples: []

  - name: BowlineDatabaseLossesRepeat stays silent when one member loses its database twice
    interval: 1m
    input_series:
      - {series: 'bowline_database_loss_timestamp{node="n1",instance="a"}', values: _x5 290x5}
      - {series: 'bowline_database_loss_timestamp{node="n1",instance="b"}', values: _x15 890x55}
    promql_expr_test:
      - {expr: *fired, eval_time: 66m, exp_samples: []}

  - name: BowlineDatabaseRepairedOften fires at the third repair within four hours, until a restart
    interval: 5m
    input_series:
      - {series: 'bowline_database_losses{node="n1"}', values: 0 1x22 2x22 3x2 0x2}
      - {series: 'bowline_database_losses{node="n2"}', values: 0x52}
    promql_expr_test:
      - expr: *fired
        eval_time: 260m
        exp_samples:
          - {labels: '{alertname="BowlineDatabaseRepairedOften"}', value: 1}
      - expr: count by (node) (ALERTS{alertname="BowlineDatabaseRepairedOften",alertstate="firing"})
        eval_time: 234m
        exp_samples: []
      - expr: count by (node, severity) (ALERTS{alertname="BowlineDatabaseRepairedOften",alertstate="firing"})
        eval_time: 235m
        exp_samples:
          - {labels: '{node="n1", severity="warning"}', value: 1}
      - expr: count by (node) (ALERTS{alertname="BowlineDatabaseRepairedOften",alertstate="firing"})
        eval_time: 250m
        exp_samples: []

  - name: BowlineDatabaseRepairedOften stays silent for rarer repairs, old repairs and restarts
    interval: 5m
    input_series:
      - {series: 'bowline_database_losses{node="rare"}', values: 0 1x24 2x24 3x2}
      - {series: 'bowline_database_losses{node="old"}', values: 7x52}
      - {series: 'bowline_database_losses{node="restarted"}', values: 5x9 0 1 2x9 0 1 2x28}
    promql_expr_test:
      - {expr: *fired, eval_time: 260m, exp_samples: []}

  - name: BowlineAutopilotBlocked fires after 30 minutes
    interval: 1m
    input_series:
      - {series: 'bowline_autopilot_blocked{group="g",node="n1"}', values: 1x40}
    promql_expr_test:
      - expr: *fired
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="BowlineAutopilotBlocked"}', value: 1}
      - expr: count by (group) (ALERTS{alertname="BowlineAutopilotBlocked",alertstate="firing"})
        eval_time: 29m
        exp_samples: []

  - name: BowlineAutopilotBlocked stays silent after a shorter wait, and for a halted leader
    interval: 1m
    input_series:
      - {series: 'bowline_autopilot_blocked{group="brief",node="n1"}', values: 1x29 0x10}
      - {series: 'bowline_autopilot_blocked{group="halted",node="n1"}', values: 1x40}
      - {series: 'bowline_halted{group="halted",node="n1"}', values: 0x4 1x35}
    promql_expr_test:
      - expr: *fired
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="BowlineNodeHalted"}', value: 1}

  - name: BowlineArchiveStale fires when the archive stops, under either name
    interval: 1m
    input_series:
      - {series: 'bowline_archive_timestamp_seconds{group="full",node="n1"}', values: 0+60x5 300x25}
      - {series: 'bowline_archive_timestamp_seconds{group="restarted",node="n1"}', values: 0+60x5 stale}
      - {series: 'bowline_archive_timestamp{group="neutral",node="n1"}', values: 0+60x5 300x25}
      - {series: 'bowline_term{group="full",node="n1"}', values: 1x30}
      - {series: 'bowline_term{group="restarted",node="n1"}', values: 1x30}
      - {series: 'bowline_term{group="neutral",node="n1"}', values: 1x30}
    promql_expr_test:
      - expr: *fired
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="BowlineArchiveStale"}', value: 1}
      - expr: count by (group) (ALERTS{alertname="BowlineArchiveStale",alertstate="firing"})
        eval_time: 15m
        exp_samples: []
      - expr: count by (group) (ALERTS{alertname="BowlineArchiveStale",alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{group="full"}', value: 1}
          - {labels: '{group="restarted"}', value: 1}
          - {labels: '{group="neutral"}', value: 1}

  - name: BowlineArchiveStale fires although a member has reported a future date
    interval: 1m
    input_series:
      - {series: 'bowline_archive_timestamp_seconds{group="corrected",node="n1"}', values: 7200 60+60x4 300x25}
      - {series: 'bowline_archive_timestamp_seconds{group="moved",node="n1"}', values: 7200x30}
      - {series: 'bowline_archive_timestamp_seconds{group="moved",node="n2"}', values: 0+60x5 300x25}
      - {series: 'bowline_archive_timestamp_seconds{group="ahead",node="n1"}', values: 7200x30}
      - {series: 'bowline_term{group="corrected",node="n1"}', values: 1x30}
      - {series: 'bowline_term{group="moved",node="n1"}', values: 1x30}
      - {series: 'bowline_term{group="ahead",node="n1"}', values: 1x30}
    promql_expr_test:
      - expr: *fired
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="BowlineArchiveStale"}', value: 1}
      - expr: count by (group) (ALERTS{alertname="BowlineArchiveStale",alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{group="corrected"}', value: 1}
          - {labels: '{group="moved"}', value: 1}
          - {labels: '{group="ahead"}', value: 1}

  - name: BowlineArchiveStale stays silent when the archive pauses, moves, is renamed, ends with its group, or never existed
    interval: 1m
    input_series:
      - {series: 'bowline_archive_timestamp_seconds{group="paused",node="n1"}', values: 0+60x5 300x8 900+60x15}
      - {series: 'bowline_archive_timestamp_seconds{group="moved",node="n1"}', values: 0+60x5 300x25}
      - {series: 'bowline_archive_timestamp_seconds{group="moved",node="n2"}', values: _x6 360+60x25}
      - {series: 'bowline_archive_timestamp_seconds{group="corrected",node="n1"}', values: 7200x30}
      - {series: 'bowline_archive_timestamp_seconds{group="corrected",node="n2"}', values: 0+60x30}
      - {series: 'bowline_archive_timestamp_seconds{group="renamed",node="n1"}', values: 0+60x5 stale}
      - {series: 'bowline_archive_timestamp{group="renamed",node="n1"}', values: _x6 360+60x25}
      - {series: 'bowline_archive_timestamp_seconds{group="destroyed",node="n1"}', values: 0+60x5 stale}
      - {series: 'bowline_term{group="destroyed",node="n1"}', values: 1x5 stale}
      - {series: 'bowline_term{group="paused",node="n1"}', values: 1x30}
      - {series: 'bowline_term{group="moved",node="n1"}', values: 1x30}
      - {series: 'bowline_term{group="corrected",node="n1"}', values: 1x30}
      - {series: 'bowline_term{group="renamed",node="n1"}', values: 1x30}
      - {series: 'bowline_term{group="unarchived",node="n1"}', values: 1x30}
    promql_expr_test:
      - {expr: *fired, eval_time: 25m, exp_samples: []}
