# Each alert fires for its fault, and none does in a healthy cluster. To run it: promtool test rules alerts-test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: healthy
    interval: 1m
    input_series:
      - {series: 'tidemark_controller_active{instance="a"}', values: '1x720'}
      - {series: 'tidemark_controller_active{instance="b"}', values: '0x720'}
      - {series: 'tidemark_partitions_offline{instance="a"}', values: '0x720'}
      - {series: 'tidemark_partitions_under_min_isr{instance="a"}', values: '0x720'}
      - {series: 'tidemark_partitions_under_replicated{instance="a"}', values: '0x720'}
      - {series: 'tidemark_machines_unavailable{instance="a"}', values: '0x720'}
      - {series: 'tidemark_machines_divergences_total{instance="a"}', values: '1x720'}
      - {series: 'tidemark_brokers_fenced{instance="a"}', values: '0x720'}
      - {series: 'tidemark_backup_age_seconds{instance="a"}', values: '370x720'}
      - {series: 'tidemark_voter_awaiting_promotion{instance="a"}', values: '0x720'}
      - {series: 'tidemark_leader_elections_unclean_total{instance="a"}', values: '0x720'}
      - {series: 'tidemark_isr_shrinks_total{instance="a"}', values: '0x720'}
      - {series: 'tidemark_disk_free_bytes{instance="a"}', values: '50x720'}
      - {series: 'tidemark_disk_size_bytes{instance="a"}', values: '100x720'}
      - {series: 'tidemark_flush_duration_seconds_bucket{instance="a",le="0.016777216"}', values: '0+100x720'}
      - {series: 'tidemark_flush_duration_seconds_bucket{instance="a",le="+Inf"}', values: '0+100x720'}
      - {series: 'tidemark_request_duration_seconds_bucket{instance="a",request="Produce",le="0.016777216"}', values: '0+100x720'}
      - {series: 'tidemark_request_duration_seconds_bucket{instance="a",request="Produce",le="+Inf"}', values: '0+100x720'}
      - {series: 'tidemark_group_stalled_seconds{instance="a",group="billing"}', values: '5x720'}
      - {series: 'tidemark_compaction_failed{instance="a"}', values: '0x690 1x5 0x25'}
      - {series: 'tidemark_compaction_overdue_seconds{instance="a"}', values: '0x720'}
    alert_rule_test:
      - {eval_time: 695m, alertname: TidemarkCompactionFails, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkCompactionOverdue, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkMachinesAreFaulty, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkGroupStalled, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkNoController, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkPartitionsOffline, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkPartitionsUnderMinIsr, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkPartitionsUnderReplicated, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkNodeDown, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkVoterLost, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkUncleanElection, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkIsrUnstable, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkDiskAlmostFull, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkDiskFullSoon, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkSlowDisk, exp_alerts: []}
      - {eval_time: 700m, alertname: TidemarkSlowWrites, exp_alerts: []}
  - name: TidemarkNoController
    interval: 1m
    input_series:
      - {series: 'tidemark_controller_active{instance="a"}', values: '0x720'}
      - {series: 'tidemark_controller_active{instance="b"}', values: '0x720'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkNoController", alertstate="firing", severity="critical"})', eval_time: 718m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkPartitionsOffline
    interval: 1m
    input_series:
      - {series: 'tidemark_partitions_offline{instance="a"}', values: '2x720'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkPartitionsOffline", alertstate="firing", severity="critical"})', eval_time: 718m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkPartitionsUnderMinIsr
    interval: 1m
    input_series:
      - {series: 'tidemark_partitions_under_min_isr{instance="a"}', values: '2x720'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkPartitionsUnderMinIsr", alertstate="firing", severity="critical"})', eval_time: 718m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkPartitionsUnderReplicated
    interval: 1m
    input_series:
      - {series: 'tidemark_partitions_under_replicated{instance="a"}', values: '2x720'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkPartitionsUnderReplicated", alertstate="firing", severity="warning"})', eval_time: 718m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkNodeDown
    interval: 1m
    input_series:
      - {series: 'tidemark_brokers_fenced{instance="a"}', values: '1x720'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkNodeDown", alertstate="firing", severity="warning"})', eval_time: 718m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkUncleanElection
    interval: 1m
    input_series:
      - {series: 'tidemark_leader_elections_unclean_total{instance="a"}', values: '0x715 1x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkUncleanElection", alertstate="firing", severity="critical"})', eval_time: 718m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkIsrUnstable
    interval: 1m
    input_series:
      - {series: 'tidemark_isr_shrinks_total{instance="a"}', values: '0+2x720'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkIsrUnstable", alertstate="firing", severity="warning"})', eval_time: 718m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkDiskAlmostFull
    interval: 1m
    input_series:
      - {series: 'tidemark_disk_free_bytes{instance="a"}', values: '5x720'}
      - {series: 'tidemark_disk_size_bytes{instance="a"}', values: '100x720'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkDiskAlmostFull", alertstate="firing", severity="critical"})', eval_time: 718m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkDiskFullSoon
    interval: 1m
    input_series:
      - {series: 'tidemark_disk_free_bytes{instance="a"}', values: '90-0.05x720'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkDiskFullSoon", alertstate="firing", severity="warning"})', eval_time: 718m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkSlowDisk
    interval: 1m
    input_series:
      - {series: 'tidemark_flush_duration_seconds_bucket{instance="a",le="0.016777216"}', values: '0x720'}
      - {series: 'tidemark_flush_duration_seconds_bucket{instance="a",le="+Inf"}', values: '0+100x720'}
      - {series: 'tidemark_flush_duration_seconds_bucket{instance="a",le="0.536870912"}', values: '0+100x720'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkSlowDisk", alertstate="firing", severity="warning"})', eval_time: 718m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkSlowWrites
    interval: 1m
    input_series:
      - {series: 'tidemark_request_duration_seconds_bucket{instance="a",request="Produce",le="0.016777216"}', values: '0x720'}
      - {series: 'tidemark_request_duration_seconds_bucket{instance="a",request="Produce",le="+Inf"}', values: '0+100x720'}
      - {series: 'tidemark_request_duration_seconds_bucket{instance="a",request="Produce",le="4.294967296"}', values: '0+100x720'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkSlowWrites", alertstate="firing", severity="warning"})', eval_time: 718m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkGroupStalled
    interval: 1m
    input_series:
      - {series: 'tidemark_group_stalled_seconds{instance="a",group="billing"}', values: '0+60x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkGroupStalled", alertstate="firing", severity="warning"})', eval_time: 10m, exp_samples: [{labels: '{}', value: 1}]}
  - name: A consumer that keeps failing alerts, also after its coordinator has moved
    interval: 1m
    input_series:
      - {series: 'tidemark_group_stalled_seconds{instance="a",group="billing"}', values: '0+60x8 stale'}
      - {series: 'tidemark_group_stalled_seconds{instance="b",group="billing"}', values: '_x9 540+60x11 0x5'}
      - {series: 'tidemark_group_stalled_seconds{instance="c",group="billing"}', values: '_x9 NaN stale'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="TidemarkGroupStalled", alertstate="firing"}[10m30s])', eval_time: 18m, exp_samples: [{labels: '{alertname="TidemarkGroupStalled", alertstate="firing", group="billing", severity="warning"}', value: 11}]}
    alert_rule_test:
      - {eval_time: 23m, alertname: TidemarkGroupStalled, exp_alerts: []}
  - name: TidemarkGroupLagUnknown fires only if no node knows the lag
    interval: 1m
    input_series:
      - {series: 'tidemark_group_lag{instance="a",group="offline"}', values: '400 NaN NaN NaN NaN NaN NaN NaN NaN'}
      - {series: 'tidemark_group_lag{instance="a",group="elsewhere"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN'}
      - {series: 'tidemark_group_lag{instance="b",group="elsewhere"}', values: '0x8'}
      - {series: 'tidemark_group_lag{instance="a",group="failover"}', values: '7x5 NaN NaN 7'}
    promql_expr_test:
      - {expr: 'count by (group) (ALERTS{alertname="TidemarkGroupLagUnknown", alertstate="firing", severity="warning"})', eval_time: 7m, exp_samples: [{labels: '{group="offline"}', value: 1}]}
  - name: TidemarkCompactionFails
    interval: 1m
    input_series:
      - {series: 'tidemark_compaction_failed{instance="a"}', values: '1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkCompactionFails", alertstate="firing", severity="warning"})', eval_time: 18m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkCompactionOverdue
    interval: 1m
    input_series:
      - {series: 'tidemark_compaction_overdue_seconds{instance="a"}', values: '0+60x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkCompactionOverdue", alertstate="firing", severity="warning"})', eval_time: 18m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkVoterLost
    interval: 1m
    input_series:
      - {series: 'tidemark_voter_awaiting_promotion{instance="a"}', values: '1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkVoterLost", alertstate="firing", severity="warning"})', eval_time: 18m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkMachinesAreFaulty
    interval: 1m
    input_series:
      - {series: 'tidemark_machines_unavailable{instance="a"}', values: '0x5 1x10'}
      - {series: 'tidemark_machines_divergences_total{instance="b"}', values: '0x5 1x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkMachinesAreFaulty", alertstate="firing", severity="warning"})', eval_time: 10m, exp_samples: [{labels: '{}', value: 2}]}
  - name: TidemarkWorkIsParked
    interval: 1m
    input_series:
      - {series: 'tidemark_machines_parked{instance="a"}', values: '0x5 3x10'}
      - {series: 'tidemark_machines_parked{instance="b"}', values: '0x10 3x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkWorkIsParked", alertstate="firing", severity="warning"})', eval_time: 13m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkLimitNear
    interval: 1m
    input_series:
      - {series: 'tidemark_limit_used_ratio{instance="a",limit="memory"}', values: '0.75x5'}
      - {series: 'tidemark_limit_used_ratio{instance="a",limit="partitions"}', values: '0.6x5'}
    promql_expr_test:
      - {expr: 'count by (limit) (ALERTS{alertname="TidemarkLimitNear", alertstate="firing", severity="warning"})', eval_time: 3m, exp_samples: [{labels: '{limit="memory"}', value: 1}]}
  - name: TidemarkMemoryExceeded
    interval: 1m
    input_series:
      - {series: 'tidemark_memory_used_bytes{instance="a",pool="machines",owner="x"}', values: '70x10'}
      - {series: 'tidemark_memory_used_bytes{instance="a",pool="machines",owner="y"}', values: '70x10'}
      - {series: 'tidemark_memory_used_bytes{instance="b",pool="machines",owner="x"}', values: '100x10'}
      - {series: 'tidemark_memory_limit_bytes{instance="a",pool="machines"}', values: '100x10'}
      - {series: 'tidemark_memory_limit_bytes{instance="b",pool="machines"}', values: '100x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkMemoryExceeded", alertstate="firing", severity="warning"})', eval_time: 8m, exp_samples: [{labels: '{}', value: 1}]}
  - name: TidemarkBackupOverdue
    interval: 1m
    input_series:
      - {series: 'tidemark_backup_age_seconds{instance="a"}', values: '0+60x30'}
      - {series: 'tidemark_backup_age_seconds{instance="b"}', values: '0+60x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkBackupOverdue", alertstate="firing"})', eval_time: 19m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="TidemarkBackupOverdue", alertstate="firing", severity="warning"})', eval_time: 22m, exp_samples: [{labels: '{}', value: 1}]}
  - name: no alert while backups are off
    interval: 1m
    input_series:
      - {series: 'tidemark_backup_age_seconds{instance="a"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkBackupOverdue"})', eval_time: 7m, exp_samples: []}
  - name: TidemarkCertificateExpires
    interval: 1m
    input_series:
      - {series: 'tidemark_certificate_expiry_seconds{instance="a",port="node",certificate="own"}', values: '500000x10'}
      - {series: 'tidemark_certificate_expiry_seconds{instance="b",port="node",certificate="own"}', values: '2000000x10'}
      - {series: 'tidemark_certificate_expiry_seconds{instance="b",port="node",certificate="authority"}', values: '2000000x10'}
      - {series: 'tidemark_certificate_expiry_seconds{instance="b",port="kafka",certificate="own"}', values: 'NaN NaN NaN NaN NaN NaN NaN NaN NaN'}
    promql_expr_test:
      - expr: count by (instance, certificate) (ALERTS{alertname="TidemarkCertificateExpires", alertstate="firing", severity="warning"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="a",certificate="own"}', value: 1}, {labels: '{instance="b",certificate="authority"}', value: 1}]
  - name: TidemarkUnhealthy
    interval: 1m
    input_series:
      - {series: 'tidemark_problems{instance="a",kind="BACKGROUND_TASK_FAILED",severity="warning"}', values: '1x20'}
      - {series: 'tidemark_problems{instance="b",kind="BACKGROUND_TASK_FAILED",severity="warning"}', values: '1x20'}
      - {series: 'tidemark_problems{instance="a",kind="REASSIGNMENT_IN_PROGRESS",severity="info"}', values: '1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkUnhealthy", alertstate="firing", severity="warning"})', eval_time: 18m, exp_samples: [{labels: '{}', value: 1}]}
  - name: two healthy clusters raise no alert, although their sums would
    interval: 1m
    input_series:
      - {series: 'tidemark_controller_active{namespace="shop",job="app",instance="a"}', values: '1x60'}
      - {series: 'tidemark_controller_active{namespace="billing",job="app",instance="b"}', values: '1x60'}
      - {series: 'tidemark_controller_active{namespace="billing",job="other",instance="c"}', values: '1x60'}
      - {series: 'tidemark_isr_shrinks_total{namespace="shop",job="app",instance="a"}', values: '0+0.5x60'}
      - {series: 'tidemark_isr_shrinks_total{namespace="billing",job="app",instance="b"}', values: '0+0.5x60'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 50m, exp_samples: []}
  - name: a cluster without a controller or without nodes raises an alert beside a healthy one
    interval: 1m
    input_series:
      - {series: 'tidemark_controller_active{namespace="healthy",job="app",instance="a"}', values: '1x60'}
      - {series: 'tidemark_controller_active{namespace="headless",job="app",instance="b"}', values: '0x60'}
      - {series: 'tidemark_controller_active{namespace="gone",job="app",instance="c"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: count by (namespace) (ALERTS{alertname="TidemarkNoController", alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: '{namespace="headless"}', value: 1}, {labels: '{namespace="gone"}', value: 1}]
  - name: a server that has never seen a node raises an alert
    interval: 1m
    input_series:
      - {series: 'up{job="app",instance="a"}', values: '0x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="TidemarkNoController", alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{}', value: 1}]}
