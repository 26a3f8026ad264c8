{{- if .Values.scaling.guard }}
{{- $name := printf "%s.%s.scale" (include "bellwether.fullname" .) .Release.Namespace }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "bellwether.releaseLabels" . | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: { kubernetes.io/metadata.name: {{ quote .Release.Namespace }} }
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets/scale]
        resourceNames: [{{ include "bellwether.fullname" . }}]
  validations:
    # Stopping and restarting all pods does not change the members.
    - expression: '!has(object.spec.replicas) || object.spec.replicas in [0, {{ .Values.replicaCount }}]'
      message: 'the cluster has {{ .Values.replicaCount }} members: change them with helm upgrade --set replicaCount=N'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "bellwether.releaseLabels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
