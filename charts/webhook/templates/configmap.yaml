{{- include "webhook.expand" . -}}
{{- /* The running webhook takes a change. What it cannot take is in the checksum of the pod's template. */ -}}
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
  {{- if .coreDNS }}
  Corefile: |
    {{- include "webhook.corefile" . | trim | nindent 4 }}
  {{- end }}
  {{- with .longForm }}
  long-form: |
    {{- . | nindent 4 }}
  {{- end }}
