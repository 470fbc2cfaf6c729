{{- $nodes := dict }}
{{- range include "quorate.nodes" . | fromJsonArray }}{{ $_ := set $nodes .key (set . "root" $) }}{{ end }}

{{- range include "quorate.gateways" . | fromJsonArray }}
{{- $_ := set . "root" $ }}
{{- /* checks.yaml refuses a gateway without its node. */}}
{{- $node := get $nodes .node | default . }}
{{- $mountsGenesis := and .needsGenesis (not $.Values.genesisId) }}
{{- /* The export needs the first balances, and not only the id. */}}
{{- $fetchesGenesis := and (eq .kind "sql") $.Values.genesisId }}

{{- $env := ternary (include "quorate.accessVariables" . | fromJson) dict .issuesTokens }}
{{- $_ := set $env "QUORATE_RPC" (printf "https://%s:7401" (include "quorate.host" $node)) }}
{{- /* Unlike --tls-ca, it keeps the public authorities, for webhooks and the agents of others. */}}
{{- $_ := set $env "NODE_EXTRA_CA_CERTS" "/etc/quorate/node/ca.crt" }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "quorate.metadata" . | nindent 2 }}
spec:
  {{- include "quorate.statefulSet" . | nindent 2 }}
      {{- if .issuesTokens }}
      initContainers:
        - name: prepare
          {{- include "quorate.container" $ | nindent 10 }}
          command: [sh, -c, "touch config.toml && quorate auth init"]
          resources: {{ toJson .resources }}
          volumeMounts:
            - { name: gateway, mountPath: /var/lib/quorate }
      {{- else if $fetchesGenesis }}
      initContainers:
        - name: prepare
          {{- include "quorate.container" $ | nindent 10 }}
          command:
            - node
            - --input-type=module
            - --eval
            - |
              {{- $.Files.Get "scripts/fetch-genesis.js" | replace "\r" "" | nindent 14 }}
          env:
            {{- include "quorate.env" $env | trim | nindent 12 }}
            - name: QUORATE_AUTH_TOKEN
              valueFrom:
                secretKeyRef: { name: {{ quote .secret }}, key: token }
          resources: {{ toJson .resources }}
          volumeMounts:
            - { name: gateway, mountPath: /var/lib/quorate }
            - { name: genesis, mountPath: /etc/quorate/genesis }
            - { name: node, mountPath: /etc/quorate/node, readOnly: true }
      {{- end }}
      containers:
        - name: gateway
          {{- include "quorate.container" $ | nindent 10 }}
          command: {{ include "quorate.gatewayCommand" . }}
          env:
            {{- include "quorate.env" $env | trim | nindent 12 }}
            {{- if .vault }}
            {{- include "quorate.vaultEnv" $ | nindent 12 }}
            {{- end }}
            - name: QUORATE_AUTH_TOKEN
              valueFrom:
                secretKeyRef: { name: {{ quote .secret }}, key: token }
            {{- if hasPrefix "postgres" (toString .database) }}
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef: { name: {{ quote .secret }}, key: database-password, optional: true }
            {{- end }}
            {{- if and (eq .kind "webhook") (not .options.url) }}
            - name: WEBHOOK_URL
              valueFrom:
                secretKeyRef: { name: {{ quote .secret }}, key: webhook-url }
            {{- end }}
          {{- if .port }}
          ports:
            - { name: gateway, containerPort: {{ .port }} }
          # The kubelet has neither a token nor a client certificate, so it only connects.
          startupProbe:
            tcpSocket: { port: gateway }
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            tcpSocket: { port: gateway }
            failureThreshold: 6
          readinessProbe:
            tcpSocket: { port: gateway }
          {{- end }}
          resources: {{ toJson .resources }}
          volumeMounts:
            - { name: gateway, mountPath: /var/lib/quorate }
            - { name: tmp, mountPath: /tmp }
            - { name: secret, mountPath: /etc/quorate/secret, readOnly: true }
            {{- if .hasWallet }}
            - { name: wallet, mountPath: /var/lib/quorate/wallets, readOnly: true }
            {{- end }}
            {{- if or $mountsGenesis $fetchesGenesis }}
            - { name: genesis, mountPath: /etc/quorate/genesis, readOnly: true }
            {{- end }}
            - { name: node, mountPath: /etc/quorate/node, readOnly: true }
            {{- if .port }}
            - { name: tls, mountPath: /etc/quorate/tls, readOnly: true }
            {{- end }}
            {{- if .vault }}
            {{- include "quorate.vaultMounts" $ | nindent 12 }}
            {{- end }}
            {{- if .configMap }}
            - { name: files, mountPath: /etc/quorate/files, readOnly: true }
            {{- end }}
      volumes:
        {{- include "quorate.scratch" "tmp" | nindent 8 }}
        {{- if not .hasData }}
        {{- include "quorate.scratch" "gateway" | nindent 8 }}
        {{- end }}
        - name: secret
          secret:
            secretName: {{ quote .secret }}
            defaultMode: 288 # 0440
        {{- if .hasWallet }}
        - name: wallet
          secret:
            secretName: {{ quote .secret }}
            defaultMode: 288
            items: [{ key: wallet.json, path: gateway.json }]
        {{- end }}
        {{- if $fetchesGenesis }}
        {{- include "quorate.scratch" "genesis" | nindent 8 }}
        {{- else if $mountsGenesis }}
        - name: genesis
          configMap:
            name: {{ $.Release.Name }}-genesis
        {{- end }}
        - name: node
          secret:
            secretName: {{ include "quorate.tlsSecret" $node | quote }}
            items: [{ key: ca.crt, path: ca.crt }]
        {{- if .port }}
        - name: tls
          secret:
            secretName: {{ include "quorate.tlsSecret" . | quote }}
            defaultMode: 288
        {{- end }}
        {{- if .vault }}
        {{- include "quorate.vaultVolumes" . | nindent 8 }}
        {{- end }}
        {{- with .configMap }}
        - name: files
          configMap:
            name: {{ quote . }}
        {{- end }}
  {{- if .hasData }}
  volumeClaimTemplates:
    {{- include "quorate.claim" (dict "name" "gateway" "storage" .storage) | nindent 4 }}
  {{- end }}
{{- end }}
