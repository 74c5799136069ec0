# Alerts for Holdfast clusters. docs/reference/metrics.md explains the metrics.
#
# The rules distinguish clusters by the label `job`, as in prometheus.yml in this directory. `critical` means that writes
# fail now, or soon will. `warning` means that the cluster works, but will not survive the next fault, or is slow.
#
# A job that exports `holdfast_replica_ready` consists of auto-joining replicas (docs/operators/how-to/deploy-replicas.md). Its targets change over
# time, and most of them do not vote.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastNoLeader
        expr: holdfast_has_leader == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastnoleader
          summary: '{{ $labels.instance }} has had no leader for 30 seconds'
          description: >-
            Writes and linearizable reads fail at this node. If the alert fires for all nodes, a majority of the voters is
            down or partitioned: start the missing nodes, or repair the network between them. If it fires for one node, only
            that node is partitioned: its log lists the members that it cannot reach.

      - alert: HoldfastNoQuorum
        expr: >-
          sum by (job) (up{job=~"holdfast.*"}) < floor(count by (job) (up{job=~"holdfast.*"}) / 2) + 1
          unless on (job) max_over_time(holdfast_replica_ready[1h])
          or (
            sum by (job) (up{job=~"holdfast.*"})
            and on (job) max_over_time(holdfast_replica_ready[1h])
            unless on (job) holdfast_has_leader == 1
          )
        for: 30s
        labels:
          severity: critical
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastnoquorum
          summary: 'Only {{ $value }} nodes of {{ $labels.job }} respond, which is not a quorum of the voters'
          description: >-
            All writes fail. Start the missing nodes, or repair the network between them and Prometheus. The data is safe as
            long as a majority of the disks is intact.

      - alert: HoldfastRestarts
        expr: >-
          changes(holdfast_process_start_time_seconds[10m]) > 2
          or changes(up{job=~"holdfast.*"}[10m]) > 5
        labels:
          severity: critical
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastrestarts
          summary: '{{ $labels.instance }} keeps restarting'
          description: >-
            The process exits soon after each start. The last lines of its log give the reason. Until this is fixed, one
            more fault may cost the cluster its quorum.

      - alert: HoldfastNodeDown
        expr: up{job=~"holdfast.*"} == 0 unless on (job) max_over_time(holdfast_replica_ready[1h])
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastnodedown
          summary: '{{ $labels.instance }} does not respond'
          description: >-
            The process is down, hung or unreachable. Check its service status and the last lines of its log, and restart
            it. The cluster stays available as long as a majority of the voters is running.

      - alert: HoldfastMemberUnreachable
        expr: min by (job, peer) (holdfast_peer_connected) == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastmemberunreachable
          summary: 'Member {{ $labels.peer }} is not connected to every other node'
          description: >-
            Run `holdfast status` to see which nodes cannot reach the member. If none can reach it, restart the member, or
            remove it from the cluster if it is permanently lost. Otherwise, repair the network between the affected nodes.

      - alert: HoldfastMemberLagging
        expr: holdfast_follower_lag_entries > 10000
        for: 2m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastmemberlagging
          summary: 'Member {{ $labels.peer }} is {{ $value }} log entries behind'
          description: >-
            The member cannot take over at once if the leader fails. Compare its disk latency and CPU usage with those of
            the other nodes. After a long absence, a member first receives a snapshot and then catches up automatically.

      - alert: HoldfastClusterYielded
        expr: max by (job, file) (holdfast_auto_backup_yielded == 1)
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastclusteryielded
          summary: 'A cluster of {{ $labels.job }} has lost its backups to another one'
          description: >-
            {{ $labels.file }}, beside the backups, has its state, with writes that the running cluster may lack.
            Take what you need from that file, and then delete it.

      - alert: HoldfastTwoClusters
        expr: max by (job) (holdfast_replica_other_cluster == 1 or holdfast_auto_backup_other_cluster == 1)
        labels:
          severity: critical
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfasttwoclusters
          summary: 'The nodes of {{ $labels.job }} have found another cluster'
          description: >-
            The two clusters share neither data nor locks, so a lock can have two holders. `holdfast status -w json` shows
            the cluster of each replica. Back up one cluster, stop all its replicas, and delete their stores.

      - alert: HoldfastNeedsOperator
        expr: max by (job) (holdfast_replica_needs_operator) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastneedsoperator
          summary: 'The replicas of {{ $labels.job }} wait for a person'
          description: >-
            They accept no write until missing replicas start, or you run a command. Their logs and `holdfast status` name
            it. Prefer starting the replicas on their disks, since the command may give up acknowledged writes.

      - alert: HoldfastClusterRecovered
        expr: time() - max by (job) (holdfast_replica_recovered_timestamp_seconds > 0) < 3600
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastclusterrecovered
          summary: 'The replicas of {{ $labels.job }} lost their majority, and may have lost writes'
          description: >-
            `holdfast recover` has replaced the cluster. `holdfast status` shows which writes may be lost.
            Find out why the disks were lost together. The alert ends an hour after the recovery.

      - alert: HoldfastFewCopies
        expr: >-
          max by (job) (sum by (job, instance) (holdfast_replicas{role!="spare"}))
          < max by (job) (holdfast_replica_wanted_voters)
          < count by (job) (holdfast_replica_ready)
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastfewcopies
          summary: 'Only {{ $value }} replicas of {{ $labels.job }} have the current data, although more are running'
          description: >-
            A crash may now stop the cluster or lose writes. `holdfast member list` shows which replicas lack the data.

      - alert: HoldfastFewVoters
        expr: max by (job) (holdfast_replicas{role="voter"}) < max by (job) (holdfast_replica_wanted_voters)
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastfewvoters
          summary: 'Only {{ $value }} replicas of {{ $labels.job }} are voters, which is fewer than configured'
          description: >-
            The cluster tolerates fewer faults than it should. Start more replicas: they become voters automatically.

      - alert: HoldfastReplicaNotReady
        expr: holdfast_replica_ready == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastreplicanotready
          summary: '{{ $labels.instance }} has not become ready for 5 minutes'
          description: >-
            The rollout is stalled. The replica's log, its `/readyz` and `holdfast status` show what it is waiting for.

      - alert: HoldfastSlowDisk
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(holdfast_disk_write_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastslowdisk
          summary: 'Durable writes of {{ $labels.instance }} take up to {{ $value | humanizeDuration }}'
          description: >-
            Every write waits for the leader's disk, and for a majority of the disks. If this node is the leader, transfer
            leadership with `holdfast transfer`. Look for another process that uses this disk, and for disk errors in the
            kernel log. If the problem persists, move the data to a disk with faster syncs.

      - alert: HoldfastDiskFails
        expr: increase(holdfast_disk_write_failures_total[5m]) > 0
        labels:
          severity: critical
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastdiskfails
          summary: '{{ $labels.instance }} cannot write to its log store'
          description: >-
            The node's log shows the error. If the disk is full, free some space: the node then resumes automatically. If
            the disk is broken, replace it, and start the node with the empty disk.

      - alert: HoldfastUnhealthy
        expr: holdfast_healthy == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastunhealthy
          summary: '{{ $labels.instance }} does not campaign in elections'
          description: >-
            `holdfast status` shows the reason: a slow or failing disk, or an operator has disabled campaigning on this
            node. Until the node is healthy, the cluster tolerates one fault fewer.

      - alert: HoldfastNearLimit
        # A user's rate of writes only slows that user down, and nothing fills up.
        expr: max by (job, limit) (holdfast_near_limits{limit!="writes"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastnearlimit
          summary: 'A limit is nearly reached: {{ $labels.limit }}'
          description: >-
            At 100%, calls are rejected. `holdfast status` shows the use and its owner when run with an operator's
            credentials.

      - alert: HoldfastStateFull
        expr: max by (job) (holdfast_state_bytes / holdfast_state_limit_bytes) >= 1
        labels:
          severity: critical
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfaststatefull
          summary: 'The state is full: writes are rejected with `state-full`'
          description: >-
            Reads, deletes and unlocks still work. Delete keys, or restart the nodes one at a time with more memory.

      - alert: HoldfastSessionsRefused
        expr: increase(holdfast_limit_refusals_total{limit="maxSessions"}[5m]) > 0
        labels:
          severity: critical
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastsessionsrefused
          summary: '{{ $labels.instance }} rejects new sessions, and therefore all new locks'
          description: >-
            Find the client with the most sessions with `holdfast session list`, and close its sessions with
            `holdfast session close --client NAME`.

      - alert: HoldfastQuotaRefusals
        expr: >-
          sum by (job, limit) (increase(holdfast_limit_refusals_total{limit=~"quotaKeys|quotaBytes|sessionsOfUser"}[5m])) > 0
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastquotarefusals
          summary: 'Calls are rejected because of the limit {{ $labels.limit }}'
          description: >-
            Find the prefix with `holdfast quota list`, or the user with `holdfast user list`. Delete keys or close sessions,
            or raise the limit with `holdfast quota set` or `holdfast user limit`.

      - alert: HoldfastDeadLetters
        expr: max by (job, machine) (holdfast_machine_dead_letters) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastdeadletters
          summary: '{{ $value }} timers or effects of state machine {{ $labels.machine }} have failed permanently'
          description: >-
            `holdfast machine dead-letters {{ $labels.machine }}` shows their errors. Remove the cause, then retry or discard them.

      - alert: HoldfastEffectOld
        expr: min by (job, machine) (holdfast_machine_oldest_effect_seconds) > 900
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfasteffectold
          summary: 'An effect of state machine {{ $labels.machine }} has been pending for {{ $value | humanizeDuration }}'
          description: >-
            Its handler fails, hangs, is too slow, or is missing on the leader. `holdfast machine effects {{ $labels.machine }}`
            shows the attempts and the last error.

      - alert: HoldfastScheduleOverdue
        # A run may take an hour by default. `min` ignores a node that only lags.
        expr: min by (job, queue) (holdfast_schedule_overdue_seconds) > 3600
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastscheduleoverdue
          summary: 'Schedule {{ or $labels.queue "(name hidden)" }} has been due for {{ $value | humanizeDuration }} without a success'
          description: >-
            Its handler fails or hangs, or no process declares it. `holdfast jobs` shows its workers and last success, and
            `holdfast jobs list` the errors.

      - alert: HoldfastBacklogOld
        expr: min by (job, queue) (holdfast_job_oldest_due_seconds) > 900
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastbacklogold
          summary: 'A job of queue {{ or $labels.queue "(name hidden)" }} has been due for {{ $value | humanizeDuration }}'
          description: >-
            The queue has no worker, or its workers are too slow. `holdfast jobs` shows the workers and the backlog.

      - alert: HoldfastJobOverdue
        expr: min by (job, queue) (holdfast_jobs_overdue) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastjoboverdue
          summary: '{{ $value }} runs of {{ or $labels.queue "(name hidden)" }} continue after their default timeout'
          description: >-
            Their handler is slow or hangs, and they are not repeated meanwhile. `holdfast jobs list --state running` shows
            their processes.

      - alert: HoldfastMachineDiverged
        expr: holdfast_machine_diverged == 1
        labels:
          severity: critical
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastmachinediverged
          summary: '{{ $labels.instance }} has stopped serving state machine {{ $labels.machine }}, whose results diverged'
          description: >-
            `apply` was changed without a new version, or is not deterministic. Restart the node with the earlier code soon,
            while it still has the log entries to replay.

      - alert: HoldfastBackupOld
        expr: time() - max by (job) (max_over_time(holdfast_backup_time_seconds[14d])) > 36 * 3600
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastbackupold
          summary: 'The last backup is {{ $value | humanizeDuration }} old'
          description: >-
            This alert covers only clusters that have been backed up before. Check why the timer or job that runs
            `holdfast snapshot save` has stopped or fails.

      - alert: HoldfastBackupFails
        # The value is the age of the last backup. Age alone is no fault: an unchanged state is not saved again.
        expr: >-
          (time() - max by (job) (holdfast_auto_backup_time_seconds))
          and on (job) (holdfast_auto_backup_failing == 1 or holdfast_auto_backup_lag_seconds > 2 * 3600)
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastbackupfails
          summary: 'Automatic backups fail{{ if lt $value 1e9 }}, and the last is {{ $value | humanizeDuration }} old{{ end }}'
          description: >-
            `holdfast status --all` and the log of the leader give the reason. Do not stop all replicas until backups
            work again.

      - alert: HoldfastSnapshotFails
        expr: increase(holdfast_snapshots_failed_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastsnapshotfails
          summary: '{{ $labels.instance }} could not save a snapshot'
          description: >-
            The Raft log cannot be compacted, and grows until a snapshot is saved. The node's log shows the error: often the
            disk is full, or one of your state machines threw an error in `snapshot`.

      - alert: HoldfastManyElections
        # Suppressed for 20 minutes after a replica starts, because a rolling deploy transfers leadership several times.
        expr: >-
          max by (job) (increase(holdfast_leader_changes_total[15m])) > 3
          unless on (job) (holdfast_replica_ready and time() - holdfast_process_start_time_seconds < 20 * 60)
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastmanyelections
          summary: 'The leader has changed {{ $value | humanize }} times in 15 minutes'
          description: >-
            Each leader change briefly pauses writes. First look for a slow disk, a blocked event loop or an unreliable
            network. If the network is always slow, raise `electionTimeoutMs` on all nodes.

      - alert: HoldfastCertificateEnds
        expr: holdfast_certificate_expires_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastcertificateends
          summary: 'The certificate of {{ $labels.instance }}, or of its CA, expires in {{ $value | humanizeDuration }}'
          description: >-
            Once either certificate has expired, no node or client can connect to this node. The NOTE column of
            `holdfast status` shows which one expires. Renew the node's certificate, or replace the CA on all nodes and
            clients.

      - alert: HoldfastClientsRefused
        expr: increase(holdfast_clients_refused_total[5m]) > 0
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastclientsrefused
          summary: '{{ $labels.instance }} rejects new clients, because it has reached a client limit'
          description: >-
            Have each program reuse one client instead of connecting for each call, and spread the clients over all nodes.
            If you need this many clients, raise `maxClients` or `maxClientsPerAddress`.

      - alert: HoldfastCallsRefused
        expr: increase(holdfast_calls_refused_total{code=~"overloaded|state-full"}[5m]) > 0
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfastcallsrefused
          summary: '{{ $labels.instance }} rejects calls with {{ $labels.code }}'
          description: >-
            `overloaded` means that the node has reached its limit of pending calls: check whether the leader or its disk is
            slow, and reduce the clients' concurrency. For `state-full`, delete keys or give the nodes more memory.

      - alert: HoldfastEventLoopBlocked
        expr: >-
          increase(holdfast_event_loop_delay_seconds_count[5m])
          - ignoring (le) increase(holdfast_event_loop_delay_seconds_bucket{le="0.25"}[5m]) > 3
        labels:
          severity: warning
        annotations:
          runbook: docs/operators/runbooks/alerts.md#holdfasteventloopblocked
          summary: 'The event loop of {{ $labels.instance }} was blocked {{ $value | humanize }} times in 5 minutes'
          description: >-
            Each stall lasted more than 250 ms. A leader that stalls for longer is replaced. Look for long synchronous work
            in the program that embeds the node, for a host without spare CPU, and for swapping.
