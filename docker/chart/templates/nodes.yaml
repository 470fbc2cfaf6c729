{{- $access := .Values.api.access }}
{{- $listen := ternary (printf "[%s]" .Values.listenAddress) .Values.listenAddress (contains ":" .Values.listenAddress) }}
{{- $apiListen := ternary "127.0.0.1" $listen (eq $access "closed") }}

{{- range include "quorate.nodes" . | fromJsonArray }}
{{- $_ := set . "root" $ }}
{{- $hasSigner := dig "signer" "enabled" false . }}
{{- $vaultKey := dig "signer" "vaultKey" "" . }}

{{- $env := include "quorate.accessVariables" . | fromJson }}
{{- $_ := set $env "QUORATE_NETWORK_LISTEN" (print $listen ":7400") }}
{{- $_ := set $env "QUORATE_RPC_LISTEN" (print $apiListen ":7401") }}
{{- $_ := set $env "QUORATE_METRICS_LISTEN" (print $apiListen ":7402") }}
{{- $peers := $.Values.peers }}
{{- if and (eq .role "observer") $.Values.validator.enabled }}
  {{- $peers = prepend $peers (printf "/dns/%s.%s.svc/tcp/7400" $.Release.Name $.Release.Namespace) }}
{{- end }}
{{- with $peers }}{{ $_ := set $env "QUORATE_NETWORK_PEERS" . }}{{ end }}
{{- with .announce }}{{ $_ := set $env "QUORATE_NETWORK_ANNOUNCE" . }}{{ end }}
{{- with dig "signer" "publicKey" "" . }}
  {{- $_ := set $env "QUORATE_VALIDATOR_SIGNER" (print . "@/run/quorate/signer.sock") }}
{{- end }}
{{- if eq $access "tls" }}
  {{- /* For the commands of `kubectl exec`. */}}
  {{- $_ := set $env "QUORATE_RPC" "https://localhost:7401" }}
  {{- $_ := set $env "NODE_EXTRA_CA_CERTS" "/etc/quorate/tls/ca.crt" }}
{{- end }}
{{- range $section, $settings := .settings }}
  {{- range $key, $value := $settings }}
    {{- $_ := set $env (printf "QUORATE_%s_%s" $section (snakecase $key) | upper) $value }}
  {{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "quorate.metadata" . | nindent 2 }}
spec:
  {{- include "quorate.statefulSet" . | nindent 2 }}
      initContainers:
        # It has the settings and the memory of the node, for commands that open the data.
        - name: prepare
          {{- include "quorate.container" $ | nindent 10 }}
          command:
            - sh
            - -c
            - |
              {{- $.Files.Get "scripts/prepare-node.sh" | replace "\r" "" | nindent 14 }}
          env:
            {{- include "quorate.env" $env | trim | nindent 12 }}
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ROLE
              value: {{ .role }}
            - name: STOPPED
              value: {{ ternary "1" "" (.stopped | default false) | quote }}
            - name: GENESIS_DIRECTORY
              value: /etc/quorate/genesis
            - name: SIGNER_HOME
              value: {{ ternary "/var/lib/quorate-signer" "" $hasSigner | quote }}
            - name: SIGNER_SOCKET
              value: /run/quorate/signer.sock
            - name: VAULT_KEY
              value: {{ quote $vaultKey }}
            {{- if $vaultKey }}
            {{- include "quorate.vaultEnv" $ | nindent 12 }}
            {{- end }}
          resources: {{ toJson .resources }}
          volumeMounts:
            - { name: home, mountPath: /var/lib/quorate }
            - { name: prepare-tmp, mountPath: /tmp }
            - { name: genesis, mountPath: /etc/quorate/genesis, readOnly: true }
            {{- if eq $access "tls" }}
            - { name: tls, mountPath: /etc/quorate/tls, readOnly: true }
            {{- end }}
            {{- if $vaultKey }}
            {{- include "quorate.vaultMounts" $ | nindent 12 }}
            {{- end }}
            {{- if $hasSigner }}
            - { name: signer, mountPath: /var/lib/quorate-signer }
            - { name: socket, mountPath: /run/quorate }
        # A sidecar starts before the node and stops after it. It has no port: its protocol is not authenticated.
        - name: signer
          {{- include "quorate.container" $ | nindent 10 }}
          restartPolicy: Always
          command: [quorate, signer, --listen, /run/quorate/signer.sock]
          {{- if $vaultKey }}
          env:
            {{- include "quorate.vaultEnv" $ | nindent 12 }}
          {{- end }}
          # A probe must not connect: the signer serves one connection, which is that of the node.
          readinessProbe:
            exec:
              command: [test, -S, /run/quorate/signer.sock]
            timeoutSeconds: 15
          resources: {{ toJson .signer.resources }}
          volumeMounts:
            - { name: signer, mountPath: /var/lib/quorate }
            - { name: signer-tmp, mountPath: /tmp }
            {{- if $vaultKey }}
            {{- include "quorate.vaultMounts" $ | nindent 12 }}
            {{- end }}
            - { name: socket, mountPath: /run/quorate }
            {{- end }}
      containers:
        - name: node
          {{- include "quorate.container" $ | nindent 10 }}
          command: [quorate, node, start]
          env:
            {{- include "quorate.env" $env | trim | nindent 12 }}
          ports:
            - { name: peers, containerPort: 7400 }
            {{- if ne $access "closed" }}
            - { name: rpc, containerPort: 7401 }
            - { name: metrics, containerPort: 7402 }
            {{- end }}
          # An hour, because the node first reads its state.
          startupProbe:
            exec:
              command: [quorate, node, health, --live]
            timeoutSeconds: 15
            failureThreshold: 360
          # Not whether it is ready: that would restart all nodes whenever the network has no quorum.
          livenessProbe:
            exec:
              command: [quorate, node, health, --live]
            timeoutSeconds: 15
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [quorate, node, health]
            timeoutSeconds: 15
          resources: {{ toJson .resources }}
          volumeMounts:
            - { name: home, mountPath: /var/lib/quorate }
            - { name: tmp, mountPath: /tmp }
            {{- if eq $access "tls" }}
            - { name: tls, mountPath: /etc/quorate/tls, readOnly: true }
            {{- end }}
            {{- if $hasSigner }}
            - { name: socket, mountPath: /run/quorate, readOnly: true }
            {{- end }}
      volumes:
        {{- include "quorate.scratch" "tmp" | nindent 8 }}
        {{- include "quorate.scratch" "prepare-tmp" | nindent 8 }}
        # The keys must exist before the genesis can.
        - name: genesis
          configMap:
            name: {{ $.Release.Name }}-genesis
            optional: true
        {{- if eq $access "tls" }}
        - name: tls
          secret:
            secretName: {{ include "quorate.tlsSecret" . | quote }}
            defaultMode: 288 # 0440
        {{- end }}
        {{- if $hasSigner }}
        {{- include "quorate.scratch" "signer-tmp" | nindent 8 }}
        {{- include "quorate.scratch" "socket" | nindent 8 }}
        {{- end }}
        {{- if $vaultKey }}
        {{- include "quorate.vaultVolumes" (dict "root" $ "secret" (print $.Release.Name "-vault")) | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    {{- include "quorate.claim" (dict "name" "home" "storage" .storage) | nindent 4 }}
    {{- if $hasSigner }}
    {{- $storage := merge .signer.storage (pick .storage "className") }}
    {{- include "quorate.claim" (dict "name" "signer" "storage" $storage) | nindent 4 }}
    {{- end }}
{{- end }}
