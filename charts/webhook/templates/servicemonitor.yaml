{{- include "webhook.expand" . -}}
{{- if and .Values.serviceMonitor.enabled (not .Values.companionOnly) }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "webhook.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "webhook.selector" . | nindent 6 }}
  endpoints:
    - port: webhook
      interval: {{ .Values.serviceMonitor.interval }}
      {{- with .Values.serviceMonitor.scrapeTimeout }}
      scrapeTimeout: {{ . }}
      {{- end }}
    - port: external-dns
      interval: {{ .Values.serviceMonitor.interval }}
      {{- with .Values.serviceMonitor.scrapeTimeout }}
      scrapeTimeout: {{ . }}
      {{- end }}
{{- end }}
