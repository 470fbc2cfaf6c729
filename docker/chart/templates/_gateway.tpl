{{/* The command line of a gateway, as JSON. */}}
{{- define "quorate.gatewayCommand" -}}
{{- $command := get (dict
  "http" (list "gateway" "http")
  "epcis" (list "supply" "gateway")
  "etcd" (list "gateway" "etcd")
  "zookeeper" (list "gateway" "zookeeper")
  "commit" (list "commit" "agent" (print "--database=" .database))
  "sql" (list "export" "sql" "--follow"
    (print "--to=" (ternary "sqlite:/var/lib/quorate/ledger.db" .database (eq (toString .database) "sqlite"))))
  "kafka" (list "export" "kafka" "--follow")
  "webhook" (list "export" "webhook" "--follow" "--state=/var/lib/quorate/cursor"
    "--secret-file=/etc/quorate/secret/webhook-secret")
) .kind }}

{{- $options := deepCopy .options }}
{{- if .hasWallet }}
  {{- $_ := set $options "wallet" "gateway" }}
  {{- if not .vault }}{{ $_ := set $options "passphraseFile" "/etc/quorate/secret/passphrase" }}{{ end }}
{{- end }}
{{- if .issuesTokens }}{{ $_ := set $options "authHome" "/var/lib/quorate" }}{{ end }}
{{- if .needsGenesis }}
  {{- $id := ternary .root.Values.genesisId "" .hasWallet }}
  {{- $_ := set $options "genesis" ($id | default "/etc/quorate/genesis/genesis.json") }}
{{- end }}
{{- if .options.sasl }}{{ $_ := set $options "passwordFile" "/etc/quorate/secret/kafka-password" }}{{ end }}
{{- if and (eq .kind "webhook") (not .options.url) }}{{ $_ := set $options "url" "$(WEBHOOK_URL)" }}{{ end }}
{{- if .port }}
  {{- $_ := set $options "host" .root.Values.listenAddress }}
  {{- $_ := set $options "port" .port }}
{{- end }}
{{- /* A gateway that issues tokens reads these from its settings. */}}
{{- if and .port (not .issuesTokens) }}
  {{- $_ := set $options "hostNames" (include "quorate.hosts" .) }}
  {{- $_ := set $options "certFile" "/etc/quorate/tls/tls.crt" }}
  {{- $_ := set $options "keyFile" "/etc/quorate/tls/tls.key" }}
  {{- /* Not ca.crt: an authority of the whole cluster would admit every pod that has a certificate. */}}
  {{- if and (ne .kind "commit") (not .options.allowAnyone) }}
    {{- $_ := set $options "trustedCaFile" "/etc/quorate/secret/clients.crt" }}
  {{- end }}
{{- end }}

{{- range $name, $value := $options }}
  {{- $flag := print "--" (kebabcase $name) }}
  {{- if kindIs "bool" $value }}
    {{- if $value }}{{ $command = append $command $flag }}{{ end }}
  {{- else if kindIs "map" $value }}
    {{- range $left, $right := $value }}{{ $command = append $command (printf "%s=%s=%s" $flag $left $right) }}{{ end }}
  {{- else }}
    {{- $command = append $command (printf "%s=%s" $flag (include "quorate.text" $value)) }}
  {{- end }}
{{- end }}
{{- prepend $command "quorate" | toJson }}
{{- end }}
