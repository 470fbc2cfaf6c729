{{- $isClosed := eq .Values.api.access "closed" }}
{{- $gateways := include "quorate.gateways" . | fromJsonArray }}

{{- range $node := include "quorate.nodes" . | fromJsonArray }}
{{- $_ := set . "root" $ }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" . | nindent 2 }}
spec:
  selector:
    app: {{ .name | quote }}
  # Without a quorum no node is ready, but each still has its metrics, and answers about the past.
  publishNotReadyAddresses: true
  ports:
    - { name: peers, port: 7400 }
    {{- if not $isClosed }}
    - { name: rpc, port: 7401 }
    - { name: metrics, port: 7402 }
    {{- end }}
{{- if eq .role "validator" }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}-peers
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  {{- with .service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .service.type }}
  {{- if ne .service.type "ClusterIP" }}
  # The node passes on the addresses from which others connect. Without this, they would be those of the cluster.
  externalTrafficPolicy: Local
  {{- end }}
  selector:
    app: {{ .name | quote }}
  # Nodes become ready only by connecting to each other.
  publishNotReadyAddresses: true
  ports:
    - name: peers
      port: 7400
      {{- with include "quorate.nodePort" . }}
      nodePort: {{ . }}
      {{- end }}
{{- end }}

{{- $callers := $.Values.api.from }}
{{- range $gateways }}
  {{- if eq .node $node.key }}
    {{- $callers = append $callers (dict "podSelector" (dict "matchLabels" (dict "app" .name))) }}
  {{- end }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "quorate.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      app: {{ .name | quote }}
  # Egress stays open: nodes learn each other's addresses, which change.
  policyTypes: [Ingress]
  ingress:
    # The ledger decides which nodes may connect.
    - ports:
        - port: 7400
    {{- /* A rule with an empty `from` would admit everybody. */}}
    {{- with $callers }}
    - from: {{ toJson . }}
      ports:
        - port: 7401
    {{- end }}
    {{- with $.Values.metrics.from }}
    - from: {{ toJson . }}
      ports:
        - port: 7402
    {{- end }}
{{- end }}
