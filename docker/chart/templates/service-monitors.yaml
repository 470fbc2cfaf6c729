{{- $monitor := .Values.metrics.serviceMonitor }}
{{- $access := .Values.api.access }}
{{- if $monitor.enabled }}
{{- /* One for each node, because a token admits to one node. */}}
{{- range include "quorate.nodes" . | fromJsonArray }}
{{- $_ := set . "root" $ }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .name | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- merge (deepCopy $monitor.labels) (include "quorate.labels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  # The alerting rules need the job `quorate`.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app: {{ .name | quote }}
  endpoints:
    - port: metrics
      interval: {{ $monitor.interval }}
      {{- if ne $access "open" }}
      authorization:
        credentials:
          name: {{ $.Release.Name }}-metrics
          key: {{ .key | quote }}
      {{- end }}
      {{- if eq $access "tls" }}
      scheme: https
      tlsConfig:
        serverName: {{ include "quorate.host" . }}
        ca:
          secret:
            name: {{ include "quorate.tlsSecret" . | quote }}
            key: ca.crt
      {{- end }}
{{- end }}
{{- end }}
