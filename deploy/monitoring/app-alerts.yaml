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
