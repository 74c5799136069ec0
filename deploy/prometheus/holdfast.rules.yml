# Alerts for clusters of Holdfast. docs/reference/metrics.md explains the metrics.
#
# The rules tell clusters apart by the label `job`, as in prometheus.yml beside this file. `critical` means that
# writes fail now, or soon will. `warning` means that the cluster works, but will not survive the next fault, or is slow.
#
# A job with `holdfast_replica_ready` is one of replicas (docs/replicas.md). Its targets come and go, and most do not vote.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastNoLeader
        expr: holdfast_has_leader == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          runbook: docs/runbooks.md#holdfastnoleader
          summary: '{{ $labels.instance }} has had no leader for 30 seconds'
          description: >-
            Writes and linearizable reads at this node fail. If all nodes say so, a majority of the voters is down or
            cannot reach each other: start the missing nodes, or repair the network between them. If one node says so, only
            this node is cut off: its log names the members that it cannot reach.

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
          runbook: docs/runbooks.md#holdfastnoquorum
          summary: '{{ $value }} nodes of {{ $labels.job }} answer, and they are no majority of the voters'
          description: >-
            Nothing can be written. Start the missing nodes, or repair the network between them and Prometheus. Their data
            are safe as long as a majority of the disks is.

      - alert: HoldfastRestarts
        expr: >-
          changes(holdfast_process_start_time_seconds[10m]) > 2
          or changes(up{job=~"holdfast.*"}[10m]) > 5
        labels:
          severity: critical
        annotations:
          runbook: docs/runbooks.md#holdfastrestarts
          summary: '{{ $labels.instance }} ends again and again'
          description: >-
            Its supervisor starts it, and it ends soon afterwards. The last lines of its log name the reason. While that lasts,
            the cluster may lose its majority with the next fault.

      - alert: HoldfastNodeDown
        expr: up{job=~"holdfast.*"} == 0 unless on (job) max_over_time(holdfast_replica_ready[1h])
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastnodedown
          summary: '{{ $labels.instance }} does not answer'
          description: >-
            The process is down, stands still, or cannot be reached. Look at its service and at the last lines of its log,
            and start it again. The cluster goes on as long as a majority of the voters runs.

      - alert: HoldfastMemberUnreachable
        expr: min by (job, peer) (holdfast_peer_connected) == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastmemberunreachable
          summary: 'Member {{ $labels.peer }} is not connected to every other node'
          description: >-
            Run `holdfast status` to see which nodes miss it. If all do, start the member again, or remove it from the cluster
            if it is gone for good. If only some do, repair the network between them.

      - alert: HoldfastMemberLagging
        expr: holdfast_follower_lag_entries > 10000
        for: 2m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastmemberlagging
          summary: 'Member {{ $labels.peer }} is {{ $value }} log entries behind'
          description: >-
            It cannot take over at once if the leader fails. Compare the disk latency and the CPU time of that machine with
            the others. A member that was away for long receives a snapshot first and then catches up by itself.

      - alert: HoldfastTwoClusters
        expr: max by (job) (holdfast_replica_other_cluster) == 1
        labels:
          severity: critical
        annotations:
          runbook: docs/runbooks.md#holdfasttwoclusters
          summary: 'The replicas of {{ $labels.job }} have found another cluster'
          description: >-
            The two share neither data nor locks, so a lock can have two holders. `holdfast status -w json` shows the cluster
            of each replica. Stop all replicas of one cluster, and delete their stores.

      - alert: HoldfastFewVoters
        expr: max by (job) (holdfast_replicas{role="voter"}) < max by (job) (holdfast_replica_wanted_voters)
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastfewvoters
          summary: 'Only {{ $value }} replicas of {{ $labels.job }} vote, which is fewer than wanted'
          description: >-
            The cluster survives fewer faults than it should. Start more replicas: they take the free seats by themselves.

      - alert: HoldfastReplicaNotReady
        expr: holdfast_replica_ready == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastreplicanotready
          summary: '{{ $labels.instance }} has not become ready for 5 minutes'
          description: >-
            Its deploy stands still. Its log, its `/readyz` and `holdfast status` name what it waits for.

      - alert: HoldfastSlowDisk
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(holdfast_disk_write_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastslowdisk
          summary: 'Durable writes of {{ $labels.instance }} take up to {{ $value | humanizeDuration }}'
          description: >-
            Every write of the cluster waits for the disk of the leader, and for a majority of the disks. If this node leads, hand
            leadership over with `holdfast transfer`. Look for another process that uses this disk, and for errors of the disk in
            the kernel's log. Move the data to a disk that syncs faster if this stays.

      - alert: HoldfastDiskFails
        expr: increase(holdfast_disk_write_failures_total[5m]) > 0
        labels:
          severity: critical
        annotations:
          runbook: docs/runbooks.md#holdfastdiskfails
          summary: '{{ $labels.instance }} cannot write to its log store'
          description: >-
            The log of the node names the error. Make room if the disk is full: the node then goes on by itself. Replace the
            disk if it is broken, and start the node with an empty one.

      - alert: HoldfastUnhealthy
        expr: holdfast_healthy == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastunhealthy
          summary: '{{ $labels.instance }} does not take part in elections'
          description: >-
            `holdfast status` shows the reason. It is a slow or failing disk, or an operator has told the node to sit out.
            Until it is healthy, the cluster survives one fault less.

      - alert: HoldfastStateNearLimit
        expr: max by (job) (holdfast_state_bytes / holdfast_state_limit_bytes) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfaststatenearlimit
          summary: 'The state takes {{ $value | humanizePercentage }} of the memory that it may take'
          description: >-
            At 100% writes are refused with `state-full`, while reads and deletes go on. Delete keys or give them a TTL, or
            restart all nodes one after the other with more memory.

      - alert: HoldfastStateFull
        expr: max by (job) (holdfast_state_bytes / holdfast_state_limit_bytes) >= 1
        labels:
          severity: critical
        annotations:
          runbook: docs/runbooks.md#holdfaststatefull
          summary: 'The state is full: writes are refused with `state-full`'
          description: >-
            Reads, deletes and unlocks go on. Delete keys, or restart all nodes one after the other with more memory.

      - alert: HoldfastSessionsNearLimit
        expr: max by (job) (holdfast_sessions / holdfast_sessions_limit) > 0.8
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastsessionsnearlimit
          summary: '{{ $value | humanizePercentage }} of the sessions that may be open are open'
          description: >-
            At 100% no client can take a lock. Often one program opens sessions and closes none: the live page and
            `holdfast session list` name it.

      - alert: HoldfastSessionsRefused
        expr: increase(holdfast_limit_refusals_total{limit="maxSessions"}[5m]) > 0
        labels:
          severity: critical
        annotations:
          runbook: docs/runbooks.md#holdfastsessionsrefused
          summary: '{{ $labels.instance }} refuses sessions, and so all new locks'
          description: >-
            Find the client that has most of them with `holdfast session list`, and end them with
            `holdfast session close --client NAME`.

      - alert: HoldfastQuotaNearLimit
        expr: max by (job, limit) (holdfast_near_limits{limit=~"keys|bytes|sessions"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastquotanearlimit
          summary: '{{ $value }} quotas or users have taken 90% of their {{ $labels.limit }}'
          description: >-
            `holdfast status`, with the login of an operator, names them. At 100% their writes or sessions are refused.

      - alert: HoldfastQuotaRefusals
        expr: >-
          sum by (job, limit) (increase(holdfast_limit_refusals_total{limit=~"quotaKeys|quotaBytes|sessionsOfUser"}[5m])) > 0
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastquotarefusals
          summary: 'Calls are refused because of the limit {{ $labels.limit }}'
          description: >-
            Find the prefix with `holdfast quota list`, or the user with `holdfast user list`. Delete keys or close sessions,
            or raise the limit with `holdfast quota set` or `holdfast user limit`.

      - alert: HoldfastDeadLetters
        expr: max by (job, machine) (holdfast_machine_dead_letters) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastdeadletters
          summary: '{{ $value }} timers or effects of machine {{ $labels.machine }} have failed for good'
          description: >-
            `holdfast machine dead-letters {{ $labels.machine }}` shows their errors. Remove the cause, then retry or discard them.

      - alert: HoldfastEffectOld
        expr: min by (job, machine) (holdfast_machine_oldest_effect_seconds) > 900
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfasteffectold
          summary: 'An effect of machine {{ $labels.machine }} has waited for {{ $value | humanizeDuration }}'
          description: >-
            Its handler fails, hangs, is too slow, or is missing on the leader. `holdfast machine effects {{ $labels.machine }}`
            shows the attempts and the last error.

      - alert: HoldfastMachineDiverged
        expr: holdfast_machine_diverged == 1
        labels:
          severity: critical
        annotations:
          runbook: docs/runbooks.md#holdfastmachinediverged
          summary: '{{ $labels.instance }} does not serve machine {{ $labels.machine }}, whose results differ'
          description: >-
            `apply` was changed without a new version, or is not deterministic. Restart the node with the earlier code soon,
            while it has the log to replay.

      - alert: HoldfastBackupOld
        expr: time() - max by (job) (max_over_time(holdfast_backup_time_seconds[14d])) > 36 * 3600
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastbackupold
          summary: 'The last backup is {{ $value | humanizeDuration }} old'
          description: >-
            It looks at clusters of which a backup was ever taken. See why the timer or the job that runs
            `holdfast snapshot save` no longer does.

      - alert: HoldfastSnapshotFails
        expr: increase(holdfast_snapshots_failed_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastsnapshotfails
          summary: '{{ $labels.instance }} could not save a snapshot'
          description: >-
            Its log is kept and grows until a snapshot is saved. The node's log names the error: often the disk is full, or a
            state machine of your own threw an error in `snapshot`.

      - alert: HoldfastManyElections
        # A deploy of replicas passes leadership on several times.
        expr: >-
          max by (job) (increase(holdfast_leader_changes_total[15m])) > 3
          unless on (job) (holdfast_replica_ready and time() - holdfast_process_start_time_seconds < 20 * 60)
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastmanyelections
          summary: 'The leader has changed {{ $value | humanize }} times in 15 minutes'
          description: >-
            Each change stops writes for a moment. Look for a slow disk, a blocked event loop or an unreliable network first. If
            the network is slow as a rule, raise `electionTimeoutMs` on all nodes.

      - alert: HoldfastCertificateEnds
        expr: holdfast_certificate_expires_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastcertificateends
          summary: 'The certificate of {{ $labels.instance }}, or its authority, ends in {{ $value | humanizeDuration }}'
          description: >-
            Once one of them has ended, no node and no client can connect to this node. The column NOTE of `holdfast status`
            tells which it is. Renew the certificate, or replace the authority on all nodes and clients.

      - alert: HoldfastClientsRefused
        expr: increase(holdfast_clients_refused_total[5m]) > 0
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastclientsrefused
          summary: '{{ $labels.instance }} refuses clients, because it has too many'
          description: >-
            Let each program share one client instead of connecting for each call, and spread the clients over all nodes. If
            the clients are needed, raise `maxClients` or `maxClientsPerAddress`.

      - alert: HoldfastCallsRefused
        expr: increase(holdfast_calls_refused_total{code=~"overloaded|state-full"}[5m]) > 0
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfastcallsrefused
          summary: '{{ $labels.instance }} refuses calls with {{ $labels.code }}'
          description: >-
            With `overloaded`, more calls wait than the node may hold: see whether the leader or its disk is slow, and let clients
            send less at once. With `state-full`, delete keys or give the nodes more memory.

      - alert: HoldfastEventLoopBlocked
        expr: >-
          increase(holdfast_event_loop_delay_seconds_count[5m])
          - ignoring (le) increase(holdfast_event_loop_delay_seconds_bucket{le="0.25"}[5m]) > 3
        labels:
          severity: warning
        annotations:
          runbook: docs/runbooks.md#holdfasteventloopblocked
          summary: 'The event loop of {{ $labels.instance }} stood still {{ $value | humanize }} times in 5 minutes'
          description: >-
            Each time it was for more than 250 ms. A leader that stands still for longer is replaced. Look for long synchronous
            work in the program that the node is part of, for a machine without free CPU time, and for swapping.
