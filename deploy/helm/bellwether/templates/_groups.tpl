{{/*
The named groups that clients can reach, as { list: [{ name, nodes, portName, port, podPort, policyPorts }] }.

A group's port has a fixed offset from the node's client port, so it moves by 100 when only TLS remains.
The Service hides that: it finds the pod's port by name, even while old and new pods run side by side.
*/}}
{{- define "bellwether.groups" -}}
{{- $list := list }}
{{- $shift := sub (include "bellwether.clientPort" .) 2181 }}
{{- range .Values.groups }}
{{- $port := int .port }}
{{- $policyPorts := $.Values.tls.enabled | ternary (list $port (add $port 100)) (list $port) }}
{{- $list = append $list (merge (dict "podPort" (add $port $shift) "policyPorts" $policyPorts) .) }}
{{- end }}
{{- range .Values.configuration.groups }}
{{- if $.Values.groups }}{{ fail "set groups or configuration.groups, not both" }}{{ end }}
{{- if .port }}{{ $list = append $list (merge (dict "podPort" .port "policyPorts" (list .port)) .) }}{{ end }}
{{- end }}
{{- range $list }}{{ $_ := set . "portName" (printf "group-%d" (int .port)) }}{{ end }}
{{- include "bellwether.checkGroups" (dict "root" . "list" $list) }}
{{- toJson (dict "list" $list) }}
{{- end }}

{{/* Takes root and list. */}}
{{- define "bellwether.checkGroups" -}}
{{- $values := .root.Values }}
{{- $ofPods := dict "2888" "peers" "8080" "the admin server" "8090" "the probes" }}
{{- $ofService := dict }}
{{- if not (include "bellwether.onlyTls" .root) }}
{{- $_ := set $ofPods "2181" "the default group" }}
{{- $_ := set $ofService (int $values.service.ports.client | toString) "the default group" }}
{{- end }}
{{- if $values.tls.enabled }}
{{- $_ := set $ofPods "2281" "the default group" }}
{{- $_ := set $ofService (int $values.service.ports.tls | toString) "the default group" }}
{{- end }}
{{- if $values.metrics.enabled }}{{ $_ := set $ofPods "7000" "the metrics" }}{{ end }}
{{- $names := dict }}
{{- range $group := .list }}
{{- if hasKey $names (toString .name) }}{{ fail (printf "group %v is listed twice" .name) }}{{ end }}
{{- $_ := set $names (toString .name) true }}
{{- $port := int .port | toString }}
{{- with get $ofService $port }}
{{- fail (printf "group %v: port %s is used by %s: choose another" $group.name $port .) }}
{{- end }}
{{- $_ := set $ofService $port (printf "group %v" .name) }}
{{- range $needed := .policyPorts }}
{{- with get $ofPods (int $needed | toString) }}
{{- fail (printf "group %v needs port %d of the pods, which is used by %s: choose another" $group.name (int $needed) .) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $group := $values.groups }}
{{- range .nodes }}
{{- if ge (int .) (int $values.replicaCount) }}
{{- fail (printf "group %s: there is no node %d, because replicaCount is %d and the first node is 0" $group.name (int .) (int $values.replicaCount)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
