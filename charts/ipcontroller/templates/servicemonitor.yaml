{{- include "ipcontroller.forEachLine" (list . "ipcontroller.line.serviceMonitor") }}
{{- define "ipcontroller.line.serviceMonitor" }}
{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "ipcontroller.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "ipcontroller.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "ipcontroller.selector" . | nindent 6 }}
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      {{- with .Values.serviceMonitor.scrapeTimeout }}
      scrapeTimeout: {{ . }}
      {{- end }}
{{- end }}
{{- end }}
