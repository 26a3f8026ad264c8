{{- $settings := include "bellwether.settings" . | fromYaml }}
{{- /* The deprecated name of initialMembers, because the image may be an older release. */}}
{{- $_ := set $settings.discovery "founders" (int .Values.replicaCount) }}
# A Secret, because the settings may have the passwords of sasl.users.
apiVersion: v1
kind: Secret
{{ include "bellwether.metadata" (dict "root" . "suffix" "-config") }}
data:
  node.yaml: {{ toYaml $settings | b64enc | quote }}
{{- if not .Values.auth.existingSecret }}
{{- $present := lookup "v1" "Secret" .Release.Namespace (printf "%s-auth" (include "bellwether.fullname" .)) }}
{{- $generated := dig "data" "password" (randAlphaNum 32 | b64enc) $present }}
{{- $peerSecret := dig "data" "peer-secret" (randAlphaNum 48 | b64enc) $present }}
---
apiVersion: v1
kind: Secret
{{ include "bellwether.metadata" (dict "root" . "suffix" "-auth") }}
data:
  password: {{ b64enc .Values.auth.superPassword | default $generated | quote }}
  peer-secret: {{ .Values.auth.peerSecret | default "" | b64enc | default $peerSecret | quote }}
{{- end }}
