{{- $groups := (include "bellwether.groups" . | fromJson).list -}}
apiVersion: v1
kind: Service
{{ include "bellwether.metadata" (dict "root" . "annotations" .Values.service.annotations) }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "bellwether.nodeLabels" . | nindent 4 }}
  ports:
    {{- if not (include "bellwether.onlyTls" .) }}
    - { name: client, port: {{ .Values.service.ports.client }}, targetPort: client, appProtocol: tcp }
    {{- end }}
    {{- if .Values.tls.enabled }}
    - { name: client-tls, port: {{ .Values.service.ports.tls }}, targetPort: client-tls, appProtocol: tcp }
    {{- end }}
    {{- range $groups }}
    - { name: {{ .portName }}, port: {{ int .port }}, targetPort: {{ .portName }}, appProtocol: tcp }
    {{- end }}
---
apiVersion: v1
kind: Service
{{ include "bellwether.metadata" (dict "root" . "suffix" "-headless" "labels" (dict "app.kubernetes.io/component" "node")) }}
spec:
  clusterIP: None
  # A node gets ready only after it has found the others.
  publishNotReadyAddresses: true
  selector: {{- include "bellwether.nodeLabels" . | nindent 4 }}
  ports:
    # Both are always named: the Job of an upgrade to or from TLS looks them up before the upgrade.
    - { name: client, port: 2181, appProtocol: tcp }
    - { name: client-tls, port: 2281, appProtocol: tcp }
    - { name: peer, port: 2888, appProtocol: tcp }
    {{- range $groups }}
    {{- if not (has (int .podPort) (list 2181 2281)) }}
    - { name: {{ .portName }}, port: {{ int .podPort }}, appProtocol: tcp }
    {{- end }}
    {{- end }}
    {{- if .Values.metrics.enabled }}
    - { name: metrics, port: 7000, appProtocol: http }
    {{- end }}
