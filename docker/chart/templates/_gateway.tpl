{{/* The command line of a gateway, as JSON. */}}
{{- define "quorate.gatewayCommand" -}}
{{- $command := get (dict
  "epcis" (list "supply" "gateway" "--auth-home=/var/lib/quorate")
  "etcd" (list "gateway" "etcd")
  "zookeeper" (list "gateway" "zookeeper")
  "commit" (list "commit" "agent" (print "--database=" .database))
  "sql" (list "export" "sql" "--follow" "--genesis=/etc/quorate/genesis/genesis.json"
    (print "--to=" (ternary "sqlite:/var/lib/quorate/ledger.db" .database (eq (toString .database) "sqlite"))))
) .kind }}

{{- $options := deepCopy .options }}
{{- if ne .kind "sql" }}
  {{- $_ := set $options "wallet" "gateway" }}
  {{- if not .vault }}{{ $_ := set $options "passphraseFile" "/etc/quorate/secret/passphrase" }}{{ end }}
{{- end }}
{{- if .port }}
  {{- $_ := set $options "host" .root.Values.listenAddress }}
  {{- $_ := set $options "port" .port }}
{{- end }}
{{- /* The EPCIS gateway reads these from its settings. */}}
{{- if and .port (ne .kind "epcis") }}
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
