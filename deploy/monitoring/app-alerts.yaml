# Alerts for the metrics of `app.handler` and `createHandler`. Scrape each application as a job of its own, with any
# name. Load alerts.yaml too: it covers leaders, disks and repairs. docs/operating/monitoring.md says what to do.
groups:
  - name: bellwether-app
    rules:
      - alert: BellwetherReplicaDown
        expr: >-
          up == 0 and on (job)
          (last_over_time(bellwether_app_ready[1d]) or last_over_time(bellwether_ready[1d]))
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} of {{ $labels.job }} does not answer'
      - alert: BellwetherReplicaNotReady
        expr: (bellwether_app_ready or bellwether_ready) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} of {{ $labels.job }} is not ready; its readiness probe says why'
      - alert: BellwetherProgramDown
        expr: max by (job) (bellwether_run_up) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'no replica of {{ $labels.job }} runs the program of "bellwether run"'
      - alert: BellwetherDataStalled
        expr: max by (job) (bellwether_run_data_stalled) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'the program of {{ $labels.job }} cannot answer, because its files are not being replicated'
      - alert: BellwetherStandbyLacksData
        expr: bellwether_run_data_ready == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} of {{ $labels.job }} cannot take the program over; "bellwether health" says why'
      - alert: BellwetherNoFailureTolerated
        # A program that runs alone has no peers.
        expr: >-
          max by (job) (bellwether_app_failures_tolerated or bellwether_failures_tolerated) == 0
          and on (job) bellwether_peer_connected
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} stops accepting writes if one more replica fails'
      - alert: BellwetherGroupNoFailureTolerated
        expr: >-
          max by (job, group) (bellwether_group_failures_tolerated) == 0
          and on (job) bellwether_app_failures_tolerated > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.group }} of {{ $labels.job }} stops accepting writes if one more replica fails'
      - alert: BellwetherGroupLacksCopies
        expr: >-
          max by (job, group) (bellwether_group_voters)
          < max by (job, group) (bellwether_group_voters_wanted)
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: only {{ $value }} of the replicas of {{ $labels.job }} hold {{ $labels.group }}
      - alert: BellwetherGroupNotOpen
        # Replicas may open different groups, so it compares all groups with those that any one opens.
        expr: >-
          min by (job) (bellwether_groups{state="unknown"}) > 0
          and on (job) bellwether_app_ready
          unless count by (job) (count by (job, group) (bellwether_group_voters))
          >= max by (job) (sum without (state) (bellwether_groups))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: no running replica of {{ $labels.job }} opens one of its databases or groups
      - alert: BellwetherReplicasDiffer
        expr: max by (job, group, subject) (bellwether_divergence{waits_for="operator"}) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: the replicas of {{ $labels.job }} {{ $labels.group }} differ in {{ $labels.subject }}; choose the one to keep
      - alert: BellwetherReplicasStillDiffer
        expr: max by (job, group) (bellwether_divergence{waits_for!="operator"}) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: the replicas of {{ $labels.job }} {{ $labels.group }} differ until an upgrade or a copy is complete
      - alert: BellwetherAppErrors
        expr: sum by (job) (increase(bellwether_app_errors_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: jobs or other background work of {{ $labels.job }} have failed; the log has the errors
  # Every replica reports the same figures of queues, cron jobs and singletons.
  - name: bellwether-app-work
    rules:
      - alert: BellwetherQueueBacklog
        expr: >-
          max by (job, queue) (bellwether_queue_oldest_age_seconds unless bellwether_queue_paused == 1) > 900
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: an item of queue {{ $labels.queue }} of {{ $labels.job }} has waited for {{ $value | humanizeDuration }}
      - alert: BellwetherQueueHasFailedItems
        expr: max by (job, queue) (bellwether_queue_items{state="failed"}) > 0
        labels: { severity: warning }
        annotations:
          summary: queue {{ $labels.queue }} of {{ $labels.job }} has failed items ({{ $value }}); retry or remove them
      - alert: BellwetherCronFailed
        expr: max by (job, cron) (increase(bellwether_cron_runs_total{outcome!="succeeded"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: a run of cron job {{ $labels.cron }} of {{ $labels.job }} failed, timed out or was interrupted
      - alert: BellwetherCronOverdue
        expr: max by (job, cron) (bellwether_cron_overdue_seconds) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: cron job {{ $labels.cron }} of {{ $labels.job }} is {{ $value | humanizeDuration }} late
      - alert: BellwetherCronSkipsTicks
        expr: max by (job, cron) (increase(bellwether_cron_skipped_ticks_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: cron job {{ $labels.cron }} of {{ $labels.job }} has skipped ticks
      - alert: BellwetherSingletonFailing
        expr: max by (job, singleton) (increase(bellwether_singleton_failures_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: singleton {{ $labels.singleton }} of {{ $labels.job }} keeps failing
      - alert: BellwetherWorkHeldBack
        expr: >-
          max by (job, queue, cron, singleton) (bellwether_queue_items{state="suspect"}
          or bellwether_cron_held_back or bellwether_singleton_held_back) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: work of {{ $labels.queue }}{{ $labels.cron }}{{ $labels.singleton }} is held back, because it may have crashed a replica of {{ $labels.job }}
      - alert: BellwetherWorkPaused
        expr: max by (job, queue, cron) (bellwether_queue_paused or bellwether_cron_paused) == 1
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.queue }}{{ $labels.cron }} of {{ $labels.job }} has been paused for a day'
      - alert: BellwetherWorkNotMonitored
        expr: >-
          max by (job) (bellwether_app_work_omitted) > 0
          or max by (job) (bellwether_app_work_readable and bellwether_app_ready == 1) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: some queues or jobs of {{ $labels.job }} have no metrics, and so no alerts
