# Unit tests for the alerts about jobs, run by `promtool test rules`.
rule_files:
  - ../../deploy/prometheus/holdfast.rules.yml
evaluation_interval: 15s

tests:
  - name: HoldfastScheduleOverdue, and not for a node that only lags
    interval: 15s
    input_series:
      - series: 'holdfast_schedule_overdue_seconds{job="holdfast",instance="a",queue="report"}'
        values: '0+15x300'
      - series: 'holdfast_schedule_overdue_seconds{job="holdfast",instance="b",queue="report"}'
        values: '9000+15x300'
      - series: 'holdfast_schedule_overdue_seconds{job="holdfast",instance="a",queue="well"}'
        values: '0x300'
    promql_expr_test:
      - expr: 'sum by (alertname, queue) (ALERTS{alertstate="firing"})'
        eval_time: 60m
        exp_samples: []
    alert_rule_test:
      - eval_time: 62m
        alertname: HoldfastScheduleOverdue
        exp_alerts:
          - exp_labels: { job: holdfast, severity: warning, queue: report }
            exp_annotations:
              runbook: docs/operators/runbooks/alerts.md#holdfastscheduleoverdue
              summary: Schedule report has been due for 1h 2m 0s without a success
              description: >-
                Its handler fails or hangs, or no process declares it. `holdfast jobs` shows its
                workers and last success, and `holdfast jobs list` the errors.

  - name: HoldfastBacklogOld, and not for a node that only lags
    interval: 15s
    input_series:
      - series: 'holdfast_job_oldest_due_seconds{job="holdfast",instance="a",queue=""}'
        values: '0+15x300'
      - series: 'holdfast_job_oldest_due_seconds{job="holdfast",instance="b",queue=""}'
        values: '9000+15x300'
      - series: 'holdfast_job_oldest_due_seconds{job="holdfast",instance="a",queue="well"}'
        values: '0x300'
    promql_expr_test:
      - expr: 'sum by (alertname, queue) (ALERTS{alertstate="firing"})'
        eval_time: 15m
        exp_samples: []
    alert_rule_test:
      - eval_time: 17m
        alertname: HoldfastBacklogOld
        exp_alerts:
          - exp_labels: { job: holdfast, severity: warning }
            exp_annotations:
              runbook: docs/operators/runbooks/alerts.md#holdfastbacklogold
              summary: A job of queue (name hidden) has been due for 17m 0s
              description: >-
                The queue has no worker, or its workers are too slow. `holdfast jobs` shows the
                workers and the backlog.

  - name: HoldfastNearLimit for queues
    interval: 15s
    input_series:
      - series: 'holdfast_near_limits{job="holdfast",instance="a",limit="queue"}'
        values: '0x20 2x20 0x20'
      - series: 'holdfast_near_limits{job="holdfast",instance="a",limit="writes"}'
        values: '1x60'
    promql_expr_test:
      - expr: 'sum by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples: []
      - expr: 'sum by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="HoldfastNearLimit"}', value: 1 }]
      - expr: 'sum by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 12m
        exp_samples: []
    alert_rule_test:
      - eval_time: 7m
        alertname: HoldfastNearLimit
        exp_alerts:
          - exp_labels: { job: holdfast, limit: queue, severity: warning }
            exp_annotations:
              runbook: docs/operators/runbooks/alerts.md#holdfastnearlimit
              summary: 'A limit is nearly reached: queue'
              description: >-
                At 100%, calls are rejected. `holdfast status` shows the use and its owner when run
                with an operator's credentials.

  - name: HoldfastJobOverdue, and not for a node that only lags
    interval: 15s
    input_series:
      - series: 'holdfast_jobs_overdue{job="holdfast",instance="a",queue="backup"}'
        values: '0x20 1x20'
      - series: 'holdfast_jobs_overdue{job="holdfast",instance="b",queue="backup"}'
        values: '1x40'
      - series: 'holdfast_jobs_overdue{job="holdfast",instance="a",queue="well"}'
        values: '0x40'
    promql_expr_test:
      - expr: 'sum by (alertname, queue) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples: []
    alert_rule_test:
      - eval_time: 7m
        alertname: HoldfastJobOverdue
        exp_alerts:
          - exp_labels: { job: holdfast, severity: warning, queue: backup }
            exp_annotations:
              runbook: docs/operators/runbooks/alerts.md#holdfastjoboverdue
              summary: 1 runs of backup continue after their default timeout
              description: >-
                Their handler is slow or hangs, and they are not repeated meanwhile. `holdfast jobs
                list --state running` shows their processes.
