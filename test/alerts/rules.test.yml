# Unit tests for the alerts in deploy/prometheus/holdfast.rules.yml, run by `promtool test rules`. In every case the node
# `sick` has the fault and the node `well` does not, and exactly the listed alerts must be firing at `eval_time`.
rule_files:
  - ../../deploy/prometheus/holdfast.rules.yml
evaluation_interval: 15s

tests:
  - name: HoldfastNoLeader waits for an election to end
    interval: 15s
    input_series:
      - { series: 'holdfast_has_leader{job="holdfast",instance="well"}', values: '1 1 0 1x20' }
      - { series: 'holdfast_has_leader{job="holdfast",instance="sick"}', values: '1 1 0x20' }
    promql_expr_test:
      - {
          expr: &firing 'sum by (alertname, instance, peer) (ALERTS{alertstate="firing"})',
          eval_time: 45s,
          exp_samples: [],
        }
      - expr: *firing
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="HoldfastNoLeader",instance="sick"}', value: 1 }]

  - name: HoldfastNodeDown
    interval: 15s
    input_series:
      - { series: 'up{job="holdfast",instance="well"}', values: '1x20' }
      - { series: 'up{job="holdfast",instance="third"}', values: '1x20' }
      - { series: 'up{job="holdfast",instance="sick"}', values: '1 0x20' }
      - { series: 'up{job="something-else",instance="other"}', values: '0x20' }
    promql_expr_test:
      - { expr: *firing, eval_time: 1m, exp_samples: [] }
      - expr: *firing
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="HoldfastNodeDown",instance="sick"}', value: 1 }]

  - name: HoldfastNoQuorum, also if no node is left to say so
    interval: 15s
    input_series:
      - { series: 'up{job="holdfast",instance="a"}', values: '1 0x5' }
      - { series: 'up{job="holdfast",instance="b"}', values: '1 0x5' }
      - { series: 'up{job="holdfast",instance="c"}', values: '1x6' }
      - { series: 'up{job="holdfast-2",instance="d"}', values: '1x6' }
    promql_expr_test:
      - { expr: *firing, eval_time: 30s, exp_samples: [] }
      - expr: *firing
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="HoldfastNoQuorum"}', value: 1 }]

  - name: HoldfastRestarts
    interval: 15s
    input_series:
      - {
          series: 'holdfast_process_start_time_seconds{job="holdfast",instance="sick"}',
          values: '1 1 20 20 40 40 60 60 60',
        }
      - {
          series: 'holdfast_process_start_time_seconds{job="holdfast",instance="well"}',
          values: '1 1 20 20x8',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="HoldfastRestarts",instance="sick"}', value: 1 }]

  - name: HoldfastMemberUnreachable, also if only one node misses the member
    interval: 15s
    input_series:
      - {
          series: 'holdfast_peer_connected{job="holdfast",instance="a",peer="sick"}',
          values: '1 0x20',
        }
      - {
          series: 'holdfast_peer_connected{job="holdfast",instance="b",peer="sick"}',
          values: '1x20',
        }
      - {
          series: 'holdfast_peer_connected{job="holdfast",instance="b",peer="well"}',
          values: '1 0 1x20',
        }
    promql_expr_test:
      - { expr: *firing, eval_time: 1m, exp_samples: [] }
      - expr: *firing
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="HoldfastMemberUnreachable",peer="sick"}', value: 1 }]

  - name: HoldfastMemberLagging
    interval: 15s
    input_series:
      - {
          series: 'holdfast_follower_lag_entries{job="holdfast",instance="a",peer="sick"}',
          values: '20000x20',
        }
      - {
          series: 'holdfast_follower_lag_entries{job="holdfast",instance="a",peer="well"}',
          values: '20000x4 9000x20',
        }
    promql_expr_test:
      - { expr: *firing, eval_time: 1m, exp_samples: [] }
      - expr: *firing
        eval_time: 3m
        exp_samples:
          [{ labels: '{alertname="HoldfastMemberLagging",instance="a",peer="sick"}', value: 1 }]

  - name: HoldfastSlowDisk
    interval: 15s
    input_series:
      # Of 100 writes, 5 take between 100 and 250 ms.
      - {
          series: 'holdfast_disk_write_seconds_bucket{job="holdfast",instance="sick",le="0.1"}',
          values: '0+95x60',
        }
      - {
          series: 'holdfast_disk_write_seconds_bucket{job="holdfast",instance="sick",le="0.25"}',
          values: '0+100x60',
        }
      - {
          series: 'holdfast_disk_write_seconds_bucket{job="holdfast",instance="sick",le="+Inf"}',
          values: '0+100x60',
        }
      - {
          series: 'holdfast_disk_write_seconds_bucket{job="holdfast",instance="well",le="0.1"}',
          values: '0+100x60',
        }
      - {
          series: 'holdfast_disk_write_seconds_bucket{job="holdfast",instance="well",le="0.25"}',
          values: '0+100x60',
        }
      - {
          series: 'holdfast_disk_write_seconds_bucket{job="holdfast",instance="well",le="+Inf"}',
          values: '0+100x60',
        }
    promql_expr_test:
      - { expr: *firing, eval_time: 4m, exp_samples: [] }
      - expr: *firing
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="HoldfastSlowDisk",instance="sick"}', value: 1 }]

  - name: HoldfastDiskFails, until 5 minutes after the last failure
    interval: 15s
    input_series:
      - {
          series: 'holdfast_disk_write_failures_total{job="holdfast",instance="sick"}',
          values: '0 0 0 0 1 2 2x60',
        }
      - {
          series: 'holdfast_disk_write_failures_total{job="holdfast",instance="well"}',
          values: '3x60',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="HoldfastDiskFails",instance="sick"}', value: 1 }]
      - { expr: *firing, eval_time: 8m, exp_samples: [] }

  - name: HoldfastUnhealthy
    interval: 15s
    input_series:
      - { series: 'holdfast_healthy{job="holdfast",instance="sick"}', values: '0x20' }
      - { series: 'holdfast_healthy{job="holdfast",instance="well"}', values: '0x4 1x20' }
    promql_expr_test:
      - { expr: *firing, eval_time: 1m, exp_samples: [] }
      - expr: *firing
        eval_time: 3m
        exp_samples: [{ labels: '{alertname="HoldfastUnhealthy",instance="sick"}', value: 1 }]

  - name: HoldfastNearLimit, once for each limit
    interval: 15s
    input_series:
      - series: 'holdfast_near_limits{job="holdfast",instance="a",limit="state"}'
        values: '1x20'
      - series: 'holdfast_near_limits{job="holdfast",instance="a",limit="heap"}'
        values: '1x20'
      - series: 'holdfast_near_limits{job="holdfast",instance="a",limit="maxSessions"}'
        values: '1x20'
      - series: 'holdfast_near_limits{job="holdfast",instance="a",limit="maxClients"}'
        values: '1x20'
      - series: 'holdfast_near_limits{job="holdfast",instance="a",limit="maxMachineBytes"}'
        values: '1x20'
      - series: 'holdfast_near_limits{job="holdfast",instance="a",limit="watches"}'
        values: '1x20'
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="HoldfastNearLimit"}', value: 6 }]

  - name: HoldfastStateFull at once, beside the warning
    interval: 15s
    input_series:
      - { series: 'holdfast_state_bytes{job="holdfast",instance="a"}', values: '1000x40' }
      - { series: 'holdfast_state_limit_bytes{job="holdfast",instance="a"}', values: '1000x40' }
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="HoldfastStateFull"}', value: 1 }]

  - name: HoldfastSessionsRefused, but not for values that are too long
    interval: 15s
    input_series:
      - {
          series: 'holdfast_limit_refusals_total{job="holdfast",instance="a",limit="maxSessions"}',
          values: '0x12 5x9',
        }
      - {
          series: 'holdfast_limit_refusals_total{job="holdfast",instance="a",limit="maxValueBytes"}',
          values: '0 5x20',
        }
    promql_expr_test:
      - { expr: *firing, eval_time: 2m, exp_samples: [] }
      - expr: *firing
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="HoldfastSessionsRefused",instance="a"}', value: 1 }]

  - name: HoldfastNearLimit, once for all nodes, and not for the rate of writes
    interval: 15s
    input_series:
      - {
          series: 'holdfast_near_limits{job="holdfast",instance="a",limit="keys"}',
          values: '0x8 1x12',
        }
      - {
          series: 'holdfast_near_limits{job="holdfast",instance="b",limit="keys"}',
          values: '0x8 1x12',
        }
      - {
          series: 'holdfast_near_limits{job="holdfast",instance="a",limit="writes"}',
          values: '1x20',
        }
    promql_expr_test:
      - { expr: *firing, eval_time: 2m, exp_samples: [] }
      - expr: *firing
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="HoldfastNearLimit"}', value: 1 }]

  - name: HoldfastQuotaRefusals
    interval: 15s
    input_series:
      - {
          series: 'holdfast_limit_refusals_total{job="holdfast",instance="a",limit="quotaBytes"}',
          values: '0x12 1x9',
        }
    promql_expr_test:
      - { expr: *firing, eval_time: 2m, exp_samples: [] }
      - expr: *firing
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="HoldfastQuotaRefusals"}', value: 1 }]

  - name: HoldfastDeadLetters, once for all nodes
    interval: 15s
    input_series:
      - {
          series: 'holdfast_machine_dead_letters{job="holdfast",instance="a",machine="jobs"}',
          values: '0x8 2x12',
        }
      - {
          series: 'holdfast_machine_dead_letters{job="holdfast",instance="b",machine="jobs"}',
          values: '0x8 2x12',
        }
    promql_expr_test:
      - { expr: *firing, eval_time: 2m, exp_samples: [] }
      - expr: *firing
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="HoldfastDeadLetters"}', value: 1 }]

  - name: HoldfastEffectOld, and not for a node that only lags
    interval: 15s
    input_series:
      - {
          series: 'holdfast_machine_oldest_effect_seconds{job="holdfast",instance="a",machine="jobs"}',
          values: '0+15x80',
        }
      - {
          series: 'holdfast_machine_oldest_effect_seconds{job="holdfast",instance="b",machine="jobs"}',
          values: '2000+15x80',
        }
    promql_expr_test:
      - { expr: *firing, eval_time: 15m, exp_samples: [] }
      - expr: *firing
        eval_time: 17m
        exp_samples: [{ labels: '{alertname="HoldfastEffectOld"}', value: 1 }]

  - name: HoldfastMachineDiverged
    interval: 15s
    input_series:
      - {
          series: 'holdfast_machine_diverged{job="holdfast",instance="well",machine="jobs"}',
          values: '0x20',
        }
      - {
          series: 'holdfast_machine_diverged{job="holdfast",instance="sick",machine="jobs"}',
          values: '0x8 1x12',
        }
    promql_expr_test:
      - { expr: *firing, eval_time: 1m, exp_samples: [] }
      - expr: *firing
        eval_time: 3m
        exp_samples: [{ labels: '{alertname="HoldfastMachineDiverged",instance="sick"}', value: 1 }]

  - name: HoldfastBackupOld, also after the node that sent the last one was restarted
    interval: 1h
    input_series:
      - { series: 'holdfast_backup_time_seconds{job="holdfast",instance="a"}', values: '0 _x50' }
      - {
          series: 'holdfast_backup_time_seconds{job="holdfast-2",instance="a"}',
          values: '0x20 72000x30',
        }
    promql_expr_test:
      - { expr: *firing, eval_time: 35h, exp_samples: [] }
      - expr: *firing
        eval_time: 37h
        exp_samples: [{ labels: '{alertname="HoldfastBackupOld"}', value: 1 }]

  - name: HoldfastSnapshotFails
    interval: 15s
    input_series:
      - {
          series: 'holdfast_snapshots_failed_total{job="holdfast",instance="sick"}',
          values: '0 0 1x40',
        }
      - {
          series: 'holdfast_snapshots_failed_total{job="holdfast",instance="well"}',
          values: '1x40',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="HoldfastSnapshotFails",instance="sick"}', value: 1 }]

  - name: HoldfastManyElections, but not for a restart of all nodes one after the other
    interval: 15s
    input_series:
      - {
          series: 'holdfast_leader_changes_total{job="holdfast",instance="a"}',
          values: '1 1 2 3 4 5 6x40',
        }
      - {
          series: 'holdfast_leader_changes_total{job="holdfast-2",instance="a"}',
          values: '1x10 2x10 3x40',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="HoldfastManyElections"}', value: 1 }]

  - name: HoldfastCertificateEnds two weeks before
    interval: 15s
    input_series:
      # The clock of these tests starts at Unix time 0.
      - {
          series: 'holdfast_certificate_expires_seconds{job="holdfast",instance="sick"}',
          values: '1000000x20',
        }
      - {
          series: 'holdfast_certificate_expires_seconds{job="holdfast",instance="well"}',
          values: '2000000x20',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="HoldfastCertificateEnds",instance="sick"}', value: 1 }]

  - name: HoldfastClientsRefused
    interval: 15s
    input_series:
      - {
          series: 'holdfast_clients_refused_total{job="holdfast",instance="sick"}',
          values: '0 0 1x20',
        }
      - { series: 'holdfast_clients_refused_total{job="holdfast",instance="well"}', values: '7x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="HoldfastClientsRefused",instance="sick"}', value: 1 }]

  - name: HoldfastCallsRefused, but not for commands that are too large
    interval: 15s
    input_series:
      - {
          series: 'holdfast_calls_refused_total{job="holdfast",instance="sick",code="overloaded"}',
          values: '0 0 9x20',
        }
      - {
          series: 'holdfast_calls_refused_total{job="holdfast",instance="well",code="too-large"}',
          values: '0 0 9x20',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="HoldfastCallsRefused",instance="sick"}', value: 1 }]

  - name: HoldfastEventLoopBlocked
    interval: 15s
    input_series:
      # One event loop sample in every 15 seconds is delayed.
      - {
          series: 'holdfast_event_loop_delay_seconds_count{job="holdfast",instance="sick"}',
          values: '0+750x40',
        }
      - {
          series: 'holdfast_event_loop_delay_seconds_bucket{job="holdfast",instance="sick",le="0.25"}',
          values: '0+749x40',
        }
      - {
          series: 'holdfast_event_loop_delay_seconds_count{job="holdfast",instance="well"}',
          values: '2+750x40',
        }
      - {
          series: 'holdfast_event_loop_delay_seconds_bucket{job="holdfast",instance="well",le="0.25"}',
          values: '0+750x40',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 6m
        exp_samples:
          [{ labels: '{alertname="HoldfastEventLoopBlocked",instance="sick"}', value: 1 }]

  - name: HoldfastTwoClusters
    interval: 15s
    input_series:
      - { series: 'holdfast_replica_other_cluster{job="holdfast",instance="well"}', values: '0x8' }
      - {
          series: 'holdfast_replica_other_cluster{job="holdfast",instance="sick"}',
          values: '0x3 1x4',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 30s
        exp_samples: []
      - expr: *firing
        eval_time: 90s
        exp_samples: [{ labels: '{alertname="HoldfastTwoClusters"}', value: 1 }]

  - name: HoldfastNeedsOperator fires once for a service, and ignores a short wait
    interval: 15s
    input_series:
      - {
          series: 'holdfast_replica_needs_operator{job="holdfast",instance="a"}',
          values: '1x2 0x4 1x8 0x4',
        }
      - {
          series: 'holdfast_replica_needs_operator{job="holdfast",instance="b"}',
          values: '0x7 1x8 0x4',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 90s
        exp_samples: []
      - expr: *firing
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="HoldfastNeedsOperator"}', value: 1 }]
      - expr: *firing
        eval_time: 5m
        exp_samples: []

  - name: HoldfastClusterRecovered ends after an hour
    interval: 1m
    input_series:
      - {
          series: 'holdfast_replica_recovered_timestamp_seconds{job="holdfast",instance="a"}',
          values: '0x4 300x70',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="HoldfastClusterRecovered"}', value: 1 }]
      - expr: *firing
        eval_time: 66m
        exp_samples: []

  - name: HoldfastFewCopies counts standbys, and expects no more copies than replicas
    interval: 15s
    input_series:
      - { series: 'holdfast_replicas{job="holdfast",instance="a",role="voter"}', values: '1x18' }
      - {
          series: 'holdfast_replicas{job="holdfast",instance="a",role="standby"}',
          values: '1x8 0x9',
        }
      - { series: 'holdfast_replica_wanted_voters{job="holdfast",instance="a"}', values: '3x18' }
      - { series: 'holdfast_replica_ready{job="holdfast",instance="a"}', values: '1x18' }
      - { series: 'holdfast_replica_ready{job="holdfast",instance="b"}', values: '1x18' }
      - { series: 'holdfast_has_leader{job="holdfast",instance="a"}', values: '1x18' }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: []
      - expr: *firing
        eval_time: 4m
        exp_samples: [{ labels: '{alertname="HoldfastFewCopies"}', value: 1 }]

  - name: HoldfastFewVoters waits for a deploy to end
    interval: 15s
    input_series:
      - {
          series: 'holdfast_replicas{job="holdfast",instance="a",role="voter"}',
          values: '2x12 3x3 2x30',
        }
      - { series: 'holdfast_replicas{job="holdfast",instance="a",role="spare"}', values: '0x50' }
      - { series: 'holdfast_replica_wanted_voters{job="holdfast",instance="a"}', values: '3x50' }
    promql_expr_test:
      - expr: *firing
        eval_time: 6m
        exp_samples: []
      - expr: *firing
        eval_time: 11m
        exp_samples: [{ labels: '{alertname="HoldfastFewVoters"}', value: 1 }]

  - name: HoldfastReplicaNotReady
    interval: 15s
    input_series:
      - { series: 'holdfast_replica_ready{job="holdfast",instance="well"}', values: '0x8 1x30' }
      - { series: 'holdfast_replica_ready{job="holdfast",instance="sick"}', values: '0x40' }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="HoldfastReplicaNotReady",instance="sick"}', value: 1 }]

  - name: HoldfastNoQuorum of replicas looks for a leader, and ignores spares and replicas that start
    interval: 15s
    input_series:
      - { series: 'up{job="holdfast",instance="voter"}', values: '1x12 0x8' }
      - { series: 'holdfast_replica_ready{job="holdfast",instance="voter"}', values: '1x12 stale' }
      - { series: 'holdfast_has_leader{job="holdfast",instance="voter"}', values: '1x12 stale' }
      - { series: 'up{job="holdfast",instance="spare"}', values: '1x20' }
      - { series: 'holdfast_replica_ready{job="holdfast",instance="spare"}', values: '1x20' }
      - { series: 'up{job="holdfast",instance="new-1"}', values: '0x20' }
      - { series: 'up{job="holdfast",instance="new-2"}', values: '0x20' }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="HoldfastNoQuorum"}', value: 1 }]

  - name: HoldfastManyElections is quiet while replicas are deployed
    interval: 15s
    input_series:
      - { series: 'holdfast_leader_changes_total{job="holdfast",instance="a"}', values: '0+1x100' }
      - { series: 'holdfast_replica_ready{job="holdfast",instance="a"}', values: '1x100' }
      - {
          series: 'holdfast_process_start_time_seconds{job="holdfast",instance="a"}',
          values: '0x100',
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 22m
        exp_samples: [{ labels: '{alertname="HoldfastManyElections"}', value: 1 }]
