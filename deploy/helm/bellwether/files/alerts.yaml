# Alerts for Bellwether. They need `job: bellwether` in the Prometheus configuration, and use no name that
# `metrics.prefix` changes. docs/operating/monitoring.md says what to do about each.
groups:
  - name: bellwether
    rules:
      - alert: BellwetherNodeDown
        expr: up{job="bellwether"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} does not answer'
      - alert: BellwetherNoLeader
        expr: sum by (job) (bellwether_is_leader) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: there is no leader, so writes are unavailable
      - alert: BellwetherNotServing
        expr: bellwether_is_serving == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is running but not serving writes'
      - alert: BellwetherGroupDown
        # Nodes also report the groups that run elsewhere. One that is cut off from a group may be wrong.
        expr: >-
          max by (job, group) (bellwether_group_is_down) == 1
          unless max by (job, group) (bellwether_group_is_serving) == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: group {{ $labels.group }} accepts no writes
      - alert: BellwetherGroupsNotServing
        # A node opens its groups a few at a time.
        expr: bellwether_groups_not_serving > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is running but not serving {{ $value }} of its groups'
      - alert: BellwetherGroupsDegraded
        expr: max by (job) (bellwether_groups{state="degraded"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: a member is missing or lags in {{ $value }} of the groups
      - alert: BellwetherStalled
        expr: bellwether_stalled > 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is stalled by: {{ $labels.what }}'
      - alert: BellwetherStateDiffers
        expr: >-
          (increase(bellwether_state_mismatches_total[10m])
          or increase(bellwether_group_state_mismatches_total[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: >-
            the state of {{ with $labels.group }}group {{ . }} on {{ end }}{{ $labels.instance }} was
            found to differ from the leader's
      - alert: BellwetherTwoHistories
        expr: bellwether_foreign_peers > 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} rejects {{ $value }} peers that have a different history'
      - alert: BellwetherWitnessUnusable
        expr: bellwether_witness_usable == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot use its witness, so two voters tolerate no failure'
      - alert: BellwetherOneCopyLeft
        expr: max by (job) (bellwether_write_copies) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: one node of {{ $labels.job }} acknowledges writes alone
      - alert: BellwetherVoterWaits
        expr: bellwether_witness_waiting == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} waits for the other voter, and may not continue alone'
      - alert: BellwetherRepairBlocked
        expr: bellwether_repairs_blocked > 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot repair its data automatically'
      - alert: BellwetherRepairTakesLong
        expr: bellwether_repairing{cause!="diskFull"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has been repairing itself for 10 minutes: {{ $labels.cause }}'
      - alert: BellwetherDamageFound
        # A counter that is above zero at its first sample shows no increase.
        expr: >-
          ((bellwether_repairs_total{cause="damage"}
          unless bellwether_repairs_total{cause="damage"} offset 1h)
          or increase(bellwether_repairs_total{cause="damage"}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} found a damaged file, so its disk may be failing'
      - alert: BellwetherDiskFull
        expr: bellwether_repairing{cause="diskFull"} > 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: the disk of {{ $labels.instance }} is full, and the node waits for space
      - alert: BellwetherDiskNearlyFull
        expr: bellwether_disk_free_bytes / bellwether_disk_size_bytes < 0.1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: >-
            the {{ $labels.disk }} disk of {{ $labels.instance }} has
            {{ $value | humanizePercentage }} left
      - alert: BellwetherDiskFillsUp
        # Logs grow until the next snapshot, so the trend counts only on a disk that is well filled.
        expr: >-
          predict_linear(bellwether_disk_free_bytes[1h], 4 * 3600) < 0
          and bellwether_disk_free_bytes / bellwether_disk_size_bytes < 0.4
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: >-
            at its current rate, the {{ $labels.disk }} disk of {{ $labels.instance }} is full within
            4 hours
      - alert: BellwetherNeedsAttention
        # The problems that have no alert of their own.
        expr: >-
          bellwether_health_problems{code=~"directoryUnwritable|keyFilesFaulty|unimportedData|notAdded|notMember|witnessMissing|earlierBackup"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}'
      - alert: BellwetherManyFailovers
        expr: max by (job) (sum by (job, instance) (increase(bellwether_failover_seconds_count[15m]))) > 3
        labels: { severity: warning }
        annotations:
          summary: the leader has changed {{ $value | humanize }} times in 15 minutes
      - alert: BellwetherSlowFailover
        expr: >-
          histogram_quantile(1, sum by (job, le) (increase(bellwether_failover_seconds_bucket[5m]))) > 2
        labels: { severity: warning }
        annotations:
          summary: a failover took up to {{ $value | humanizeDuration }}
      - alert: BellwetherPeerNotConnected
        expr: bellwether_peer_connected == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has no connection to node {{ $labels.peer }}'
      - alert: BellwetherLinkRelayed
        # A flapping link is relayed only part of the time.
        expr: avg_over_time(bellwether_peer_relayed[5m]) > 0.2
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: the link from {{ $labels.instance }} to node {{ $labels.peer }} is bad, and other nodes relay its messages
      - alert: BellwetherSlowDisk
        # The default group may be idle while named groups write.
        expr: >-
          rate(bellwether_log_flush_seconds_sum[5m]) / rate(bellwether_log_flush_seconds_count[5m]) > 0.1
          or sum without (group) (rate(bellwether_group_log_flush_seconds_total[5m]))
          / sum without (group) (rate(bellwether_group_log_flushes_total[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: a flush of the log of {{ $labels.instance }} takes {{ $value | humanizeDuration }}
      - alert: BellwetherHeapNearlyFull
        expr: bellwether_heap_bytes / bellwether_heap_max_bytes > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ $labels.instance }} uses {{ $value | humanizePercentage }} of the memory of its
            {{ $labels.process }} process
      - alert: BellwetherMemoryNearlyFull
        expr: >-
          sum without (process) (bellwether_memory_bytes)
          / max without (process) (bellwether_memory_max_bytes) > 0.75
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ $labels.instance }} uses {{ $value | humanizePercentage }} of the memory of its
            container or machine
      - alert: BellwetherQuotaNearlyFull
        expr: bellwether_quota_used / bellwether_quota_max > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota of
            {{ $labels.resource }}
      - alert: BellwetherQuotaReached
        expr: increase(bellwether_quota_refusals_total[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ $labels.instance }} refuses clients' requests at its quota of {{ $labels.resource }}
      - alert: BellwetherConnectionsRejected
        expr: >-
          (increase(bellwether_connections_rejected_total[5m])
          or increase(bellwether_group_connections_rejected_total[5m])) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ $labels.instance }} rejected clients{{ with $labels.group }} of group {{ . }}{{ end }}
            because of its connection limit
      - alert: BellwetherCertificateEnds
        expr: bellwether_certificate_expires_in_seconds < 1209600
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.file }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
      - alert: BellwetherRevocationListExpires
        # Many lists are valid for a few days only, so the threshold follows their lifetime.
        expr: >-
          bellwether_revocation_list_expires_in_seconds
          < clamp(max_over_time(bellwether_revocation_list_expires_in_seconds[60d]) / 4, 600, 1209600)
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.file }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
      - alert: BellwetherClientCertificateExpires
        expr: min by (job, subject) (bellwether_client_certificate_expires_in_seconds) < 1209600
        labels: { severity: warning }
        annotations:
          summary: the certificate of {{ $labels.subject }} expires in {{ $value | humanizeDuration }}
      - alert: BellwetherBackupOverdue
        expr: >-
          min by (job) (bellwether_backup_age_seconds) / max by (job) (bellwether_backup_interval_seconds) > 1.25
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: the last good backup is {{ $value | humanize }} backup intervals old
      - alert: BellwetherBackupFailing
        expr: max by (job) (bellwether_backup_failing) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: scheduled backups are failing; "bellwether health" shows why
