{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "bellwether.metadata" (dict "root" .) }}
spec:
  podSelector:
    matchLabels: {{- include "bellwether.nodeLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 2888 }]
      from:
        - podSelector:
            matchLabels: {{- include "bellwether.nodeLabels" . | nindent 14 }}
    - ports:
        - { port: 2181 }
        - { port: 2281 }
        {{- range (include "bellwether.groups" . | fromJson).list }}
        {{- range .policyPorts }}
        - { port: {{ int . }} }
        {{- end }}
        {{- end }}
      {{- if not .Values.networkPolicy.allowExternal }}
      from:
        - podSelector:
            matchLabels: {{- include "bellwether.releaseLabels" . | nindent 14 }}
        - podSelector:
            matchLabels: { {{ include "bellwether.fullname" . }}-client: 'true' }
      {{- end }}
    - ports: [{ port: 8090 }, { port: 7000 }]
    {{- with .Values.networkPolicy.extraIngress }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
