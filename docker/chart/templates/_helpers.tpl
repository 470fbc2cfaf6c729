{{/*
Most helpers take a workload: the values of one node or gateway with their defaults, and
  name   of its StatefulSet, Service and NetworkPolicy
  key    its name in the values
  role   validator, observer or gateway
  root   the context of the chart, which the templates add
*/}}

{{/* All nodes, as JSON. The validator has the name of the release. */}}
{{- define "quorate.nodes" -}}
{{- $nodes := list }}
{{- if .Values.validator.enabled }}
  {{- $identity := dict "name" .Release.Name "key" "validator" "role" "validator" }}
  {{- $nodes = append $nodes (mergeOverwrite (deepCopy .Values.nodeDefaults) .Values.validator $identity) }}
{{- end }}
{{- range $key, $own := .Values.observers }}
  {{- $identity := dict "name" (printf "%s-%s" $.Release.Name $key) "key" $key "role" "observer" }}
  {{- $nodes = append $nodes (mergeOverwrite (deepCopy $.Values.nodeDefaults) $own $identity) }}
{{- end }}
{{- toJson $nodes }}
{{- end }}

{{/*
All gateways, as JSON, with
  port          0 for those that do not listen
  hasWallet     whether it signs
  issuesTokens  whether its callers need tokens of its own, because they act as its wallet
  hasData       whether it has a volume
  needsGenesis  whether it is told its network. The others remember theirs, in their volume or in Kafka
*/}}
{{- define "quorate.gateways" -}}
{{- $gateways := list }}
{{- range $key, $own := .Values.gateways }}
  {{- $name := printf "%s-%s" $.Release.Name $key }}
  {{- $port := get (dict "http" 7600 "epcis" 7500 "etcd" 2379 "zookeeper" 2181) $own.kind | default 0 }}
  {{- if dig "options" "peer" nil $own }}{{ $port = 7500 }}{{ end }}
  {{- $defaults := merge (dict "node" "validator" "secret" $name "options" dict) (deepCopy $.Values.gatewayDefaults) }}
  {{- $identity := dict "name" $name "key" $key "role" "gateway" "port" $port
    "hasWallet" (not (has $own.kind (list "sql" "kafka" "webhook")))
    "issuesTokens" (has $own.kind (list "http" "epcis"))
    "hasData" (or (has $own.kind (list "http" "epcis" "webhook")) (eq (toString $own.database) "sqlite"))
    "needsGenesis" (has $own.kind (list "etcd" "zookeeper" "commit" "sql")) }}
  {{- $gateways = append $gateways (mergeOverwrite $defaults $own $identity) }}
{{- end }}
{{- toJson $gateways }}
{{- end }}

{{- define "quorate.labels" -}}
app: {{ .name | quote }}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/component: {{ .role }}
{{- end }}

{{- define "quorate.metadata" -}}
name: {{ .name | quote }}
namespace: {{ .root.Release.Namespace | quote }}
labels:
  {{- include "quorate.labels" . | nindent 2 }}
{{- end }}

{{/* The name of the Service that certificates need. */}}
{{- define "quorate.host" -}}
{{ .name }}.{{ .root.Release.Namespace }}.svc
{{- end }}

{{/* All names under which callers may ask, separated by commas. */}}
{{- define "quorate.hosts" -}}
{{- $host := include "quorate.host" . }}
{{- $own := list .name (trimSuffix ".svc" $host) $host (printf "%s.%s" $host .root.Values.clusterDomain) }}
{{- concat $own (.hosts | default list) (ternary list .root.Values.api.hosts (eq .role "gateway")) | join "," }}
{{- end }}

{{- define "quorate.tlsSecret" -}}
{{ .tlsSecret | default .root.Values.api.tlsSecret | default (printf "%s-tls" .root.Release.Name) }}
{{- end }}

{{/* The port that the `service` of a workload has on the machines, if it is fixed. The range is Kubernetes' default. */}}
{{- define "quorate.nodePort" -}}
{{- $announced := regexFind "[0-9]+$" (.announce | default "") | atoi }}
{{- $isAnnounced := and (eq (dig "service" "type" "" .) "NodePort") (ge $announced 30000) (le $announced 32767) }}
{{- with dig "service" "nodePort" (ternary $announced 0 $isAnnounced) . }}{{ . }}{{ end }}
{{- end }}

{{/* A value as a variable or an option takes it. Numbers go through JSON, or a million would become 1e+06. */}}
{{- define "quorate.text" -}}
{{- if kindIs "slice" . }}{{ join "," . }}{{ else if kindIs "string" . }}{{ . }}{{ else }}{{ toJson . }}{{ end }}
{{- end }}

{{/* The entries of `env` for a dictionary. */}}
{{- define "quorate.env" -}}
{{- range $name, $value := . }}
- name: {{ $name }}
  value: {{ include "quorate.text" $value | toJson }}
{{- end }}
{{- end }}

{{/* The variables by which a node, or a gateway that issues tokens, admits callers, as JSON. They override config.toml. */}}
{{- define "quorate.accessVariables" -}}
{{- $access := .root.Values.api.access }}
{{- $isOpen := eq $access "open" }}
{{- $env := dict "QUORATE_RPC_OPEN" $isOpen "QUORATE_METRICS_OPEN" $isOpen "QUORATE_RPC_PLAIN_HTTP" false }}
{{- if ne $access "closed" }}
  {{- $_ := set $env "QUORATE_AUTH_LOCAL" (not $isOpen) }}
  {{- $_ := set $env "QUORATE_RPC_HOSTS" (include "quorate.hosts" .) }}
{{- end }}
{{- if eq $access "tls" }}
  {{- $_ := set $env "QUORATE_TLS_CERTIFICATE" "/etc/quorate/tls/tls.crt" }}
  {{- $_ := set $env "QUORATE_TLS_KEY" "/etc/quorate/tls/tls.key" }}
{{- end }}
{{- toJson $env }}
{{- end }}

{{/* What all containers have in common. It takes the context of the chart. */}}
{{- define "quorate.container" -}}
{{- with .Values.image -}}
image: {{ printf "%s:%s%s" .repository (.tag | default $.Chart.AppVersion) (and .digest (print "@" .digest)) | quote }}
{{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{/* The `spec` of a StatefulSet, up to the containers of its pod. */}}
{{- define "quorate.statefulSet" -}}
replicas: 1
serviceName: {{ .name | quote }}
# By default, an upgrade would not reach a pod that is not ready, although it may need the change.
podManagementPolicy: Parallel
persistentVolumeClaimRetentionPolicy:
  whenDeleted: Retain
  whenScaled: Retain
selector:
  matchLabels:
    app: {{ .name | quote }}
template:
  metadata:
    labels:
      {{- merge (include "quorate.labels" . | fromYaml) (.podLabels | default dict) | toYaml | nindent 6 }}
    {{- with .podAnnotations }}
    annotations: {{ toJson . }}
    {{- end }}
  spec:
    automountServiceAccountToken: false
    # The variables of a Service named quorate-… would look like settings.
    enableServiceLinks: false
    securityContext:
      runAsNonRoot: true
      runAsUser: 1000
      runAsGroup: 1000
      fsGroup: 1000
      # By default, Kubernetes would open the keys to the group, and the node would refuse them.
      fsGroupChangePolicy: OnRootMismatch
      seccompProfile:
        type: RuntimeDefault
    {{- with .root.Values.image.pullSecrets }}
    imagePullSecrets:
      {{- range . }}
      - name: {{ quote . }}
      {{- end }}
    {{- end }}
    {{- range $field, $value := pick . "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
    {{ $field }}: {{ toJson $value }}
    {{- end }}
{{- end }}

{{/* A claim for the `name` and `storage` of a dictionary. Helm does not own it, so no uninstall deletes it. */}}
{{- define "quorate.claim" -}}
- metadata:
    name: {{ .name }}
  spec:
    # For a single pod: two nodes with the same keys would contradict each other.
    accessModes: [ReadWriteOncePod]
    {{- with .storage.className }}
    storageClassName: {{ quote . }}
    {{- end }}
    resources:
      requests:
        storage: {{ quote .storage.size }}
{{- end }}

{{/* A volume of that name for temporary files. Containers share none, so that they cannot read each other's. */}}
{{- define "quorate.scratch" -}}
- name: {{ . }}
  emptyDir:
    sizeLimit: 1Gi
{{- end }}
