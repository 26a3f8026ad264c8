{{/* What the nodes and the Job have in common. */}}

{{- define "bellwether.podSettings" -}}
{{- /* A Service called bellwether would set variables that begin with BELLWETHER_. */ -}}
enableServiceLinks: false
{{- $context := deepCopy .Values.podSecurityContext }}
{{- /* OpenShift assigns ids from the range of the namespace, and admits no pod with others. */}}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
{{- range $key := list "runAsUser" "runAsGroup" "fsGroup" }}
{{- if eq (get $context $key | toString) "1000" }}{{ $_ := unset $context $key }}{{ end }}
{{- end }}
{{- end }}
securityContext: {{- toYaml $context | nindent 2 }}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
{{- with get $.Values $key }}
{{ dict $key . | toYaml }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "bellwether.containerSettings" -}}
{{- $image := .Values.image }}
{{- $name := list $image.registry $image.repository | compact | join "/" -}}
{{- if $image.digest -}}
image: {{ printf "%s@%s" $name $image.digest | quote }}
{{- else -}}
image: {{ printf "%s:%s" $name ($image.tag | default .Chart.AppVersion) | quote }}
{{- end }}
imagePullPolicy: {{ $image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {{- toYaml .Values.containerSecurityContext | nindent 2 }}
{{- end }}

{{/* Takes root and optional. */}}
{{- define "bellwether.secretVolumes" -}}
{{- $values := .root.Values }}
{{- $name := include "bellwether.fullname" .root -}}
- name: auth
  secret:
    secretName: {{ $values.auth.existingSecret | default (printf "%s-auth" $name) | quote }}
    optional: {{ .optional }}
    items:
      - key: {{ empty $values.auth.existingSecret | ternary "password" $values.auth.existingSecretKey | quote }}
        path: password
{{- if $values.tls.enabled }}
- name: tls
  secret:
    secretName: {{ $values.tls.existingSecret | default (printf "%s-tls" $name) | quote }}
    optional: {{ .optional }}
{{- end }}
{{- end }}

{{- define "bellwether.secretMounts" -}}
- { name: auth, mountPath: /auth, readOnly: true }
{{- if .Values.tls.enabled }}
- { name: tls, mountPath: /tls, readOnly: true }
{{- end }}
{{- end }}

{{- define "bellwether.tlsVariables" -}}
- { name: BELLWETHER_TLS_CA, value: /tls/ca.crt }
- { name: BELLWETHER_TLS_CERT, value: /tls/tls.crt }
- { name: BELLWETHER_TLS_KEY, value: /tls/tls.key }
{{- end }}

{{/* The protection of the peer port. Values that an older chart lacks may be missing. */}}
{{- define "bellwether.peerVariables" -}}
{{- $auth := .Values.auth }}
{{- $name := include "bellwether.fullname" . }}
{{- $plaintext := $auth.allowPlaintext | default false | toString }}
{{- if and .Values.tls.enabled (ne .Values.tls.peers "required") (eq $plaintext "false") }}
{{- fail "tls.peers also accepts plaintext unless it is required: set auth.allowPlaintext=migrating while the cluster switches" }}
{{- end }}
{{- if and (not .Values.tls.enabled) (ne $plaintext "true") }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and $running (eq $plaintext "false") (not (toJson $running.spec | contains "BELLWETHER_SECRET")) }}
{{- fail "the running nodes have no secret: upgrade with auth.allowPlaintext=migrating, and then with auth.allowPlaintext=false" }}
{{- end }}
- name: BELLWETHER_SECRET
  valueFrom:
    secretKeyRef:
      name: {{ $auth.existingSecret | default (printf "%s-auth" $name) | quote }}
      key: {{ and $auth.existingSecret $auth.existingPeerSecretKey | default "peer-secret" | quote }}
{{- end }}
- { name: BELLWETHER_ALLOW_PLAINTEXT, value: {{ quote $plaintext }} }
{{- end }}
