{{- $metrics := .Values.metrics }}
{{- if $metrics.serviceMonitor.enabled }}
{{- if not $metrics.enabled }}{{ fail "metrics.serviceMonitor has nothing to read: set metrics.enabled=true" }}{{ end }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "bellwether.metadata" (dict "root" . "labels" $metrics.serviceMonitor.labels) }}
spec:
  selector:
    matchLabels: {{- include "bellwether.nodeLabels" . | nindent 6 }}
  endpoints:
    - port: metrics
      interval: {{ $metrics.serviceMonitor.interval }}
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ include "bellwether.job" . | quote }} }
        # A pod keeps its name, but not its address.
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
{{- if $metrics.prometheusRule.enabled }}
{{- /* Each release has the rules for its own job, or two releases would raise every alert twice. */}}
{{- $job := printf "job=%q" (include "bellwether.job" .) }}
{{- $alerts := .Files.Get "files/alerts.yaml" | fromYaml }}
{{- range $alerts.groups }}
{{- range .rules }}
{{- $expr := replace `job="bellwether"` $job .expr }}
{{- $expr = regexReplaceAll `(bellwether_\w+)\{` $expr (printf "${1}{%s," $job) }}
{{- $_ := set . "expr" (regexReplaceAll `(bellwether_\w+)([^\w{]|$)` $expr (printf "${1}{%s}${2}" $job)) }}
{{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "bellwether.metadata" (dict "root" . "labels" $metrics.prometheusRule.labels) }}
spec: {{- toYaml $alerts | nindent 2 }}
{{- end }}
{{- if $metrics.dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
{{ include "bellwether.metadata" (dict "root" . "suffix" "-dashboard" "labels" $metrics.dashboard.labels) }}
data:
  bellwether.json: {{ .Files.Get "files/grafana-dashboard.json" | mustFromJson | toJson | quote }}
{{- end }}
