{{/* The entries of `env`, `volumeMounts` and `volumes` with which a container reaches the vault. */}}

{{/* It takes the context of the chart. The token is a file, so that a new one needs no restart. */}}
{{- define "quorate.vaultEnv" -}}
{{- $env := dict "VAULT_ADDR" .Values.vault.address "VAULT_TOKEN_FILE" "/etc/quorate/vault/token" }}
{{- with .Values.vault.namespace }}{{ $_ := set $env "VAULT_NAMESPACE" . }}{{ end }}
{{- if .Values.vault.caSecret }}{{ $_ := set $env "VAULT_CACERT" "/etc/quorate/vault-ca/ca.crt" }}{{ end }}
{{- include "quorate.env" $env | trim }}
{{- end }}

{{/* It takes the context of the chart. */}}
{{- define "quorate.vaultMounts" -}}
- { name: vault, mountPath: /etc/quorate/vault, readOnly: true }
{{- if .Values.vault.caSecret }}
- { name: vault-ca, mountPath: /etc/quorate/vault-ca, readOnly: true }
{{- end }}
{{- end }}

{{/* It takes a dictionary with `root`, and the `secret` that has the token. */}}
{{- define "quorate.vaultVolumes" -}}
- name: vault
  secret:
    secretName: {{ quote .secret }}
    defaultMode: 288 # 0440
    items: [{ key: vault-token, path: token }]
{{- with .root.Values.vault.caSecret }}
- name: vault-ca
  secret:
    secretName: {{ quote . }}
    items: [{ key: ca.crt, path: ca.crt }]
{{- end }}
{{- end }}
