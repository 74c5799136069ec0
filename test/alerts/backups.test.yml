# Unit tests for the alerts about automatic backups, run by `promtool test rules`.
rule_files:
  - ../../deploy/prometheus/holdfast.rules.yml
evaluation_interval: 1m

tests:
  - name: HoldfastBackupFails, and not for an unchanged state or a short outage
    interval: 1m
    input_series:
      - { series: 'holdfast_auto_backup_time_seconds{job="idle"}', values: '60x2400' }
      - { series: 'holdfast_auto_backup_lag_seconds{job="idle"}', values: '0x2400' }
      - { series: 'holdfast_auto_backup_failing{job="idle"}', values: '0x7 1x3 0x2400' }
      - { series: 'holdfast_auto_backup_time_seconds{job="failing"}', values: '60x20' }
      - { series: 'holdfast_auto_backup_failing{job="failing"}', values: '0 1x19' }
      - { series: 'holdfast_auto_backup_time_seconds{job="behind"}', values: '60x130' }
      - { series: 'holdfast_auto_backup_lag_seconds{job="behind"}', values: '0+60x130' }
    alert_rule_test:
      - eval_time: 11m
        alertname: HoldfastBackupFails
        exp_alerts:
          - exp_labels: { job: failing, severity: warning }
            exp_annotations:
              runbook: docs/operators/runbooks/alerts.md#holdfastbackupfails
              summary: Automatic backups fail, and the last is 10m 0s old
              description: >-
                `holdfast status --all` and the log of the leader give the reason. Do not stop all
                replicas until backups work again.
    promql_expr_test:
      - expr: &firing 'sum by (alertname, job) (ALERTS{alertstate="firing"})'
        eval_time: 130m
        exp_samples: [{ labels: '{alertname="HoldfastBackupFails",job="behind"}', value: 1 }]
      - expr: *firing
        eval_time: 40h
        exp_samples: []

  - name: HoldfastTwoClusters for fixed peers
    interval: 1m
    input_series:
      - { series: 'holdfast_auto_backup_other_cluster{job="well"}', values: '0x2' }
      - { series: 'holdfast_auto_backup_other_cluster{job="sick"}', values: '1x2' }
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="HoldfastTwoClusters",job="sick"}', value: 1 }]

  - name: HoldfastClusterYielded
    interval: 1m
    input_series:
      - {
          series: 'holdfast_auto_backup_yielded{job="sick",file="yielded-2-ab-9.hfb.gz"}',
          values: '1x2',
        }
    promql_expr_test:
      - expr: 'sum by (alertname, file) (ALERTS{alertstate="firing"})'
        eval_time: 1m
        exp_samples:
          [
            {
              labels: '{alertname="HoldfastClusterYielded",file="yielded-2-ab-9.hfb.gz"}',
              value: 1,
            },
          ]
      - expr: *firing
        eval_time: 10m
        exp_samples: []
