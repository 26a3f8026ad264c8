{{- $name := include "bellwether.fullname" . }}
{{- $check := .Values.upgradeCheck }}
{{- $disks := dict "data" .Values.persistence }}
{{- if .Values.persistence.dataLogDir.enabled }}
{{- $_ := set $disks "datalog" .Values.persistence.dataLogDir }}
{{- end }}
{{- /* With --reuse-values, a release that an older chart installed has neither value. */}}
{{- $sharedBackups := and (.Values.backups).enabled (.Values.backups).existingClaim }}
{{- if (.Values.persistence.backups).enabled }}
{{- if $sharedBackups }}{{ fail "set backups.existingClaim or persistence.backups.enabled, not both" }}{{ end }}
{{- $_ := set $disks "backups" .Values.persistence.backups }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "bellwether.metadata" (dict "root" .) }}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: {{ $name }}-headless
  # No pod becomes ready without a majority. Updates are still rolled out one by one.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  updateStrategy: {{- toYaml .Values.updateStrategy | nindent 4 }}
  persistentVolumeClaimRetentionPolicy: {{- toYaml .Values.persistentVolumeClaimRetentionPolicy | nindent 4 }}
  selector:
    matchLabels: {{- include "bellwether.nodeLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "bellwether.nodeLabels" . | fromYaml) .Values.podLabels .Values.commonLabels | toYaml | nindent 8 }}
      annotations:
        checksum/config: {{ print (include "bellwether.settings" .) .Values.auth.superPassword (.Values.auth.peerSecret | default "") | sha256sum | quote }}
        {{- if not (hasKey (.Values.podAnnotations | default dict) "proxy.istio.io/config") }}
        # Istio's classic sidecar would end five seconds into the preStop hook, before the hand-over.
        proxy.istio.io/config: |
          holdApplicationUntilProxyStarts: true
          proxyMetadata: { EXIT_ON_ZERO_ACTIVE_CONNECTIONS: 'true' }
        {{- end }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      automountServiceAccountToken: {{ (.Values.witness).enabled | default false }}
      {{- if and (.Values.witness).enabled (not .Values.serviceAccountName) }}
      serviceAccountName: {{ quote $name }}
      {{- end }}
      {{- include "bellwether.podSettings" . | nindent 6 }}
      {{- include "bellwether.placement" . | trim | nindent 6 }}
      # The hook's wait, the hand-over, and the node's own stop.
      terminationGracePeriodSeconds: {{ if .Values.maintenance }}1{{ else }}{{ add 30 (ternary $check.waitSeconds 0 $check.enabled) }}{{ end }}
      {{- with .Values.initContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: bellwether
          {{- include "bellwether.containerSettings" . | nindent 10 }}
          env:
            - name: BELLWETHER_ZONE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            {{- include "bellwether.peerVariables" . | trim | nindent 12 }}
            {{- if include "bellwether.onlyTls" . }}
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: BELLWETHER_SERVER
              value: $(POD_NAME).{{ include "bellwether.domain" . }}:2281
            {{- include "bellwether.tlsVariables" . | nindent 12 }}
            {{- end }}
            {{- with .Values.heapSize }}
            - { name: NODE_OPTIONS, value: --max-old-space-size={{ int . }} }
            {{- end }}
            {{- with .Values.extraEnvVars }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            {{- if not (include "bellwether.onlyTls" .) }}
            - { name: client, containerPort: 2181 }
            {{- end }}
            {{- if .Values.tls.enabled }}
            - { name: client-tls, containerPort: 2281 }
            {{- end }}
            {{- range (include "bellwether.groups" . | fromJson).list }}
            - { name: {{ .portName }}, containerPort: {{ int .podPort }} }
            {{- end }}
            - { name: peer, containerPort: 2888 }
            - { name: health, containerPort: 8090 }
            {{- if .Values.metrics.enabled }}
            - { name: metrics, containerPort: 7000 }
            {{- end }}
          {{- if .Values.maintenance }}
          args: [sleep, infinity]
          {{- else }}
          {{- range $probe, $path := dict "startupProbe" "/live" "livenessProbe" "/live" "readinessProbe" "/ready" }}
          {{ $probe }}:
            httpGet: { path: {{ $path }}, port: health }
            {{- with get $.Values $probe }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- end }}
          {{- if $check.enabled }}
          lifecycle:
            preStop:
              exec:
                command:
                  - bellwether
                  - prepare-stop
                  - --wait={{ mul $check.waitSeconds 1000 }}
                  {{- if not (kindIs "invalid" $check.spare) }}
                  - --spare={{ $check.spare }}
                  {{- end }}
          {{- end }}
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: config, mountPath: /conf, readOnly: true }
            {{- include "bellwether.secretMounts" . | nindent 12 }}
            {{- range $disk, $_ := $disks }}
            - { name: {{ $disk }}, mountPath: /{{ $disk }} }
            {{- end }}
            {{- if $sharedBackups }}
            - { name: backups, mountPath: /backups }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- with .Values.sidecars }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
        - name: config
          secret: { secretName: {{ $name }}-config }
        {{- include "bellwether.secretVolumes" (dict "root" . "optional" false) | nindent 8 }}
        {{- with $sharedBackups }}
        - name: backups
          persistentVolumeClaim: { claimName: {{ quote . }} }
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  {{- if not .Values.persistence.enabled }}
        {{- range $disk, $_ := $disks }}
        - { name: {{ $disk }}, emptyDir: {} }
        {{- end }}
  {{- else }}
  volumeClaimTemplates:
    {{- range $disk, $claim := $disks }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: {{ $disk }}
        {{- with $.Values.persistence.annotations }}
        annotations: {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: {{ toJson $.Values.persistence.accessModes }}
        {{- with $claim.storageClass }}
        storageClassName: {{ eq . "-" | ternary "" . | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ quote $claim.size }} }
    {{- end }}
  {{- end }}
