{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- $name := include "bellwether.fullname" . }}
{{- $wish := .Values.tls.certManager }}
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "bellwether.metadata" (dict "root" .) }}
spec:
  secretName: {{ $name }}-tls
  commonName: {{ $name }}
  dnsNames:
    # One name for all pods, so that scaling needs no new certificate.
    - '*.{{ include "bellwether.domain" . }}'
    {{- range list $name (printf "%s-headless" $name) }}
    - {{ . }}
    - {{ . }}.{{ $.Release.Namespace }}
    - {{ . }}.{{ $.Release.Namespace }}.svc
    - {{ . }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
    {{- end }}
    {{- with $wish.extraDnsNames }}{{ toYaml . | nindent 4 }}{{ end }}
  # A node is also a TLS client of its peers.
  usages: [digital signature, server auth, client auth]
  duration: {{ $wish.duration }}
  renewBefore: {{ $wish.renewBefore }}
  privateKey: { algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always }
  issuerRef: {{ $wish.issuerRef | default (dict "name" (printf "%s-ca" $name)) | toJson }}
{{- if not $wish.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "bellwether.metadata" (dict "root" . "suffix" "-self") }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "bellwether.metadata" (dict "root" . "suffix" "-ca") }}
spec:
  isCA: true
  secretName: {{ $name }}-ca
  commonName: {{ $name }}-ca
  duration: 87600h
  # With another key the nodes would not trust each other until all had new certificates.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { name: {{ $name }}-self }
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "bellwether.metadata" (dict "root" . "suffix" "-ca") }}
spec:
  ca: { secretName: {{ $name }}-ca }
{{- end }}
{{- end }}
