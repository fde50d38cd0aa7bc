{{- include "webhook.expand" . -}}
{{- /* The running webhook applies a change, unless the checksum differs from its own. A new pod then starts. */ -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "webhook.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
data:
  config.yaml: |
    {{- include "webhook.config" . | nindent 4 }}
    # checksum/startup: {{ include "webhook.startup" . }}
  {{- if .coreDNS }}
  Corefile: |
    {{- include "webhook.corefile" . | trim | nindent 4 }}
  {{- end }}
