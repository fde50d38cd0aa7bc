{{- include "webhook.expand" . -}}
{{- define "webhook.alert" }}
{{- $root := index . 0 }}
{{- $alert := index . 1 }}
- alert: {{ $alert.alert }}
  expr: {{ $alert.expr | quote }}
  for: {{ $alert.for }}
  labels:
    {{- $labels := dict "severity" $alert.severity "namespace" $root.Release.Namespace }}
    {{- mergeOverwrite $labels ($root.Values.prometheusRule.alertLabels | default dict) | toYaml | nindent 4 }}
  annotations:
    summary: {{ $alert.summary | quote }}
    {{- with $root.Values.prometheusRule.runbookURL }}
    runbook_url: {{ ternary . (printf "%s/{alert}" (trimSuffix "/" .)) (contains "{alert}" .) | replace "{alert}" $alert.alert }}
    {{- end }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "webhook.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: {{ include "webhook.fullname" . }}
      rules:
        {{- $alerts := tpl (.Files.Get "alerts.yaml") . | fromYaml }}
        {{- range $alerts.alerts }}
        {{- include "webhook.alert" (list $ .) | nindent 8 }}
        {{- end }}
{{- end }}
