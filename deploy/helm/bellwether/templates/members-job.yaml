{{- $hook := dict "helm.sh/hook" "pre-upgrade,pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" "helm.sh/hook-output-log-policy" "hook-failed" }}
# Changes the members before the StatefulSet changes. If it refuses, Helm changes nothing.
apiVersion: batch/v1
kind: Job
{{ include "bellwether.metadata" (dict "root" . "suffix" "-members" "annotations" $hook) }}
spec:
  backoffLimit: 0
  # A pod that starts late must not change the members after Helm has given up.
  activeDeadlineSeconds: {{ mul 2 .Values.scaling.waitSeconds | add 120 }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- merge (dict "app.kubernetes.io/component" "members") (include "bellwether.releaseLabels" . | fromYaml) .Values.commonLabels | toYaml | nindent 8 }}
      {{- with .Values.scaling.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "bellwether.podSettings" . | nindent 6 }}
      containers:
        - name: members
          {{- include "bellwether.containerSettings" . | nindent 10 }}
          command:
            {{- if and .Values.tls.enabled (not (include "bellwether.onlyTls" .)) }}
            # The running pods may have only one of the two ports. The chart cannot look that up,
            # because a rollback runs this Job as it was rendered at the time.
            - sh
            - -c
            - |
              plain=--server={{ include "bellwether.srvName" . }}
              tls='--server=_client-tls._tcp.{{ include "bellwether.domain" . }} --ca=/tls/ca.crt --cert=/tls/tls.crt --key=/tls/tls.key'
              answers() { bellwether status --json "$@" 2>/dev/null | grep -c '"error": null'; }
              if [ "$(answers $tls)" -gt "$(answers $plain)" ]; then exec "$@" $tls; fi
              exec "$@"
            - sh
            {{- end }}
            - bellwether
            - members
            - scale
            - {{ quote .Values.replicaCount }}
            - --first-id=0
            - --address={{ include "bellwether.fullname" . }}-{id}.{{ include "bellwether.domain" . }}:2888
            - --client={{ include "bellwether.clientPort" . }}
            - --server={{ include "bellwether.srvName" . }}
            - --password-file=/auth/password
            - --wait={{ mul .Values.scaling.waitSeconds 1000 }}
            # Argo CD runs this hook before the first installation too, when there are no Secrets yet.
            - --if-running
            {{- if .Values.upgradeCheck.enabled }}
            - --upgrade-check
            {{- if not (kindIs "invalid" .Values.upgradeCheck.spare) }}
            - --spare={{ .Values.upgradeCheck.spare }}
            {{- end }}
            {{- end }}
          {{- if include "bellwether.onlyTls" . }}
          env: {{- include "bellwether.tlsVariables" . | nindent 12 }}
          {{- end }}
          resources: {{- toYaml .Values.scaling.resources | nindent 12 }}
          volumeMounts: {{- include "bellwether.secretMounts" . | nindent 12 }}
      volumes: {{- include "bellwether.secretVolumes" (dict "root" . "optional" true) | nindent 8 }}
