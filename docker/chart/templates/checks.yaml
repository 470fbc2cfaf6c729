{{- /* Refuses the mistakes that values.schema.json cannot see, or cannot explain. It renders nothing. */}}
{{- $access := .Values.api.access }}
{{- $nodes := include "quorate.nodes" . | fromJsonArray }}
{{- $gateways := include "quorate.gateways" . | fromJsonArray }}

{{- if not $nodes }}
  {{- fail "there is no node: set validator.enabled, or add one of observers" }}
{{- end }}
{{- if and (not .Values.validator.enabled) (not .Values.peers) }}
  {{- fail "peers is empty, and there is no validator that the observers could follow: list nodes of other organisations" }}
{{- end }}
{{- if and (eq .Values.image.tag "latest") (not .Values.image.digest) }}
  {{- fail "image.tag is latest, so any restart could upgrade the validator: name a version, or set image.digest" }}
{{- end }}
{{- with .Values.validator.signer }}
  {{- if and (not .enabled) (or .publicKey .vaultKey) }}
    {{- fail "validator.signer has values, but is not enabled, so the node would keep the key: set validator.signer.enabled" }}
  {{- end }}
  {{- if and .vaultKey (not $.Values.vault.address) }}
    {{- fail "validator.signer.vaultKey is set, but vault.address is not: set both" }}
  {{- end }}
{{- end }}

{{- range concat $nodes $gateways }}
  {{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" .name) }}
    {{- fail (printf "%s cannot name a Service and a StatefulSet: use up to 52 of a-z, 0-9 and -, and begin the release's name with a letter" .name) }}
  {{- end }}
  {{- if and (ne .role "validator") (has .key (list "validator" "peers" "tls" "metrics" "genesis" "vault")) }}
    {{- fail (printf "%ss.%s: the chart uses that name itself; choose another" .role .key) }}
  {{- end }}
  {{- if and (ne $access "tls") (or .tlsSecret $.Values.api.tlsSecret) }}
    {{- fail (printf "tlsSecret is set, but api.access is %s: set api.access to tls" $access) }}
  {{- end }}
  {{- $at := ternary "validator" (print "gateways." .key) (eq .role "validator") }}
  {{- $type := dig "service" "type" "ClusterIP" . }}
  {{- if and (eq $type "NodePort") (not (include "quorate.nodePort" .)) }}
    {{- fail (printf "%s.service.type is NodePort, and Kubernetes would pick another port for each installation: set %s.service.nodePort" $at $at) }}
  {{- end }}
  {{- if and (eq $type "ClusterIP") (include "quorate.nodePort" .) }}
    {{- fail (printf "%s.service.nodePort is set, but its type is ClusterIP: set that to NodePort" $at) }}
  {{- end }}
{{- end }}

{{- $monitor := .Values.metrics.serviceMonitor.enabled }}
{{- if and (eq $access "closed") (or .Values.api.from .Values.metrics.from $monitor) }}
  {{- fail "api.access is closed, so neither api.from, metrics.from nor a ServiceMonitor can reach a node: set it to tls" }}
{{- end }}
{{- if and $monitor (not .Values.metrics.from) }}
  {{- fail "metrics.from is empty, so the NetworkPolicy would keep Prometheus out: select its pods there" }}
{{- end }}

{{- range $gateways }}
  {{- $at := printf "gateways.%s" .key }}
  {{- if ne $access "tls" }}
    {{- fail (printf "%s calls its node with a token, but api.access is %s: set it to tls" $at $access) }}
  {{- end }}
  {{- if hasKey $.Values.observers .key }}
    {{- fail (printf "%s has the name of an observer: choose another" $at) }}
  {{- end }}
  {{- if not (ternary $.Values.validator.enabled (hasKey $.Values.observers .node) (eq .node "validator")) }}
    {{- fail (printf "%s.node is %s, but there is no such node: name the validator or one of observers" $at .node) }}
  {{- end }}
  {{- if and .vault (not $.Values.vault.address) }}
    {{- fail (printf "%s.vault is set, but vault.address is not: set both" $at) }}
  {{- end }}
  {{- if regexMatch "(?i)^[^/]*//[^/@]*:.*@|[?&][a-z]*password=" (.database | default "") }}
    {{- fail (printf "%s.database has a password: put it into the key database-password of the Secret %s" $at .secret) }}
  {{- end }}
  {{- if and .database (not (regexMatch (ternary "^(sqlite$|postgres(ql)?://)" "^postgres(ql)?://" (eq .kind "sql")) .database)) }}
    {{- fail (printf "%s.database must be postgres://USER@HOST/DATABASE%s" $at (ternary ", or sqlite" "" (eq .kind "sql"))) }}
  {{- end }}
  {{- if regexMatch "[@?]" (.options.url | default "") }}
    {{- fail (printf "%s.options.url has a login or a query: remove it, and put the URL into the key webhook-url of the Secret %s" $at .secret) }}
  {{- end }}
  {{- if and (not .port) (or .from .service .hosts) }}
    {{- fail (printf "%s does not listen%s: remove from, hosts and service" $at (ternary " without options.peer" "" (eq .kind "commit"))) }}
  {{- end }}
{{- end }}
