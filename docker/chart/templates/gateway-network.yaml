{{- range include "quorate.gateways" . | fromJsonArray }}
{{- $_ := set . "root" $ }}
{{- if .port }}
{{- $type := dig "service" "type" "ClusterIP" . }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "quorate.metadata" . | nindent 2 }}
  {{- with dig "service" "annotations" nil . }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $type }}
  {{- if ne $type "ClusterIP" }}
  # The NetworkPolicy has to see the addresses of the callers.
  externalTrafficPolicy: Local
  {{- end }}
  selector:
    app: {{ .name | quote }}
  ports:
    {{- /* Meshes and ingress controllers would take the name http for that of the protocol. */}}
    - name: {{ .kind | replace "http" "https" }}
      port: {{ .port }}
      {{- with include "quorate.nodePort" . }}
      nodePort: {{ . }}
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
  policyTypes: [Ingress]
  {{- /* A rule with an empty `from` would admit everybody. */}}
  {{- if .from }}
  ingress:
    - from: {{ toJson .from }}
      ports:
        - port: {{ .port }}
  {{- end }}
{{- end }}
