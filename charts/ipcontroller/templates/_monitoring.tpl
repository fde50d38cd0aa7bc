{{- /* The alerts and the dashboard of a chart. Edit this file in the chart webhook: make generate copies it to the other charts. */ -}}

{{- /* One rule of Prometheus. The arguments are the chart's context and an entry of alerts.yaml. */ -}}
{{- define "ipcontroller.alert" }}
{{- $root := index . 0 }}
{{- $alert := index . 1 }}
{{- /* The range $recent is short, so that an alert ends soon after its fault. It has three scrapes, because a rate needs at least two. */}}
{{- $start := toDate "2006" "2000" }}
{{- $interval := sub (dateModify $root.Values.serviceMonitor.interval $start | unixEpoch) (unixEpoch $start) }}
{{- $expr := replace "$recent" (printf "%ds" (max 90 (mul $interval 3))) $alert.expr }}
{{- $expr = replace "$kinds" (get ($root.Files.Get "files/problems.yaml" | fromYaml) $alert.alert) $expr }}
{{- $for := $alert.for }}
{{- if not (regexMatch "^[0-9]+m$" $for) }}
{{- fail (printf "alerts.yaml: %s: for: %s: must be whole minutes, such as 5m" $alert.alert $for) }}
{{- end }}
{{- /*
Prometheus restarts "for" whenever a fault pauses, so it misses a fault that comes and goes. This rule fires if the fault exists now, and
has existed for that time in total within three times that time. With absent(), the time before the installation would count as a fault.
*/}}
{{- $seconds := trimSuffix "m" $for | atoi | mul 60 }}
{{- if and $seconds (not (contains "absent(" $expr)) }}
{{- $expr = printf "(%s) and count_over_time((%s)[%ds:%ds]) > 10" $expr $expr (mul $seconds 3) (div $seconds 10) }}
{{- $for = "0m" }}
{{- end }}
- alert: {{ $alert.alert }}
  expr: {{ $expr | quote }}
  for: {{ $for }}
  labels:
    {{- $labels := dict "severity" $alert.severity "namespace" $root.Release.Namespace }}
    {{- mergeOverwrite $labels ($root.Values.prometheusRule.alertLabels | default dict) | toYaml | nindent 4 }}
  annotations:
    summary: {{ $alert.summary | quote }}
    {{- with $root.Values.prometheusRule.runbookURL }}
    runbook_url: {{ ternary . (printf "%s/{alert}" (trimSuffix "/" .)) (contains "{alert}" .) | replace "{alert}" $alert.alert }}
    {{- end }}
{{- end }}

{{- /* The PrometheusRule with the alerts of alerts.yaml. The arguments are the chart's context and its labels. */ -}}
{{- define "ipcontroller.prometheusRule" -}}
{{- $ := first . -}}
{{- if $.Values.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "ipcontroller.fullname" $ }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- last . | nindent 4 }}
    {{- with $.Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: {{ include "ipcontroller.fullname" $ }}
      rules:
        {{- $alerts := tpl ($.Files.Get "alerts.yaml") $ | fromYaml }}
        {{- range $alerts.alerts }}
        {{- include "ipcontroller.alert" (list $ .) | nindent 8 }}
        {{- end }}
{{- end }}
{{- end }}

{{- /* The ConfigMap with the files of dashboards/. The arguments are the chart's context and its labels. */ -}}
{{- define "ipcontroller.dashboard" -}}
{{- $ := first . -}}
{{- if $.Values.dashboard.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "ipcontroller.fullname" $ }}-dashboard
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- last . | nindent 4 }}
    {{- with $.Values.dashboard.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $.Values.dashboard.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{- ($.Files.Glob "dashboards/*.json").AsConfig | nindent 2 }}
{{- end }}
{{- end }}
