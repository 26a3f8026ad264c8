{{- define "bellwether.name" -}}
{{ .Values.nameOverride | default .Chart.Name | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* A StatefulSet with a name of more than 52 characters can't label its pods. */}}
{{- define "bellwether.fullname" -}}
{{- $name := include "bellwether.name" . }}
{{- $usual := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) }}
{{- .Values.fullnameOverride | default $usual | replace "." "-" | trunc 52 | trimSuffix "-" }}
{{- end }}

{{/* Every pod has its name below this one. */}}
{{- define "bellwether.domain" -}}
{{ include "bellwether.fullname" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* Empty if plaintext clients are allowed. The chart's own commands then use plaintext. */}}
{{- define "bellwether.onlyTls" -}}
{{ if and .Values.tls.enabled (eq .Values.tls.clients "required") }}true{{ end }}
{{- end }}

{{- define "bellwether.clientPort" -}}
{{ if include "bellwether.onlyTls" . }}2281{{ else }}2181{{ end }}
{{- end }}

{{- define "bellwether.srvName" -}}
_client{{ if include "bellwether.onlyTls" . }}-tls{{ end }}._tcp.{{ include "bellwether.domain" . }}
{{- end }}

{{/* Prometheus' label, by which the alerts and the dashboard distinguish clusters. */}}
{{- define "bellwether.job" -}}
{{ .Release.Namespace }}/{{ include "bellwether.fullname" . }}
{{- end }}

{{- define "bellwether.releaseLabels" -}}
app.kubernetes.io/name: {{ include "bellwether.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "bellwether.nodeLabels" -}}
{{ include "bellwether.releaseLabels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* Takes root, and optionally suffix, labels and annotations. */}}
{{- define "bellwether.metadata" -}}
{{- $root := .root }}
{{- $own := dict "app.kubernetes.io/managed-by" $root.Release.Service "app.kubernetes.io/version" $root.Chart.AppVersion -}}
metadata:
  name: {{ include "bellwether.fullname" $root }}{{ .suffix | default "" }}
  namespace: {{ $root.Release.Namespace | quote }}
  labels:
    {{- merge (include "bellwether.releaseLabels" $root | fromYaml) $own (.labels | default dict) $root.Values.commonLabels | toYaml | nindent 4 }}
  {{- with merge (dict) (.annotations | default dict) $root.Values.commonAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
