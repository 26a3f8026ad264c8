{{- $spare := div (sub .Values.replicaCount 1) 2 }}
{{- /* With one or two voters a budget could only forbid every drain. */}}
{{- if and .Values.pdb.create (gt $spare 0) }}
{{- if gt (int64 .Values.pdb.maxUnavailable) $spare }}
{{- fail (printf "pdb.maxUnavailable is %v: %v voters lose their quorum when more than %d are down" .Values.pdb.maxUnavailable .Values.replicaCount $spare) }}
{{- end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "bellwether.metadata" (dict "root" .) }}
spec:
  maxUnavailable: {{ .Values.pdb.maxUnavailable }}
  selector:
    matchLabels: {{- include "bellwether.nodeLabels" . | nindent 6 }}
{{- end }}
