{{- include "ipcontroller.forEachLine" (list . "ipcontroller.line.alerts") }}
{{- define "ipcontroller.line.alerts" }}
{{- $context := . }}
{{- with .Line }}
{{- /* Without this label, the alerts of two lines would be the same series. */}}
{{- $values := deepCopy (omit $.Values "lines") }}
{{- $_ := set $values.prometheusRule "alertLabels" (merge (dict "line" .) ($values.prometheusRule.alertLabels | default dict)) }}
{{- $context = set (omit $ "Values") "Values" $values }}
{{- end }}
{{- include "ipcontroller.prometheusRule" (list $context (include "ipcontroller.labels" .)) }}
{{- end }}
