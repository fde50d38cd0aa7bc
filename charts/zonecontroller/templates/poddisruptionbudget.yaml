{{- if .Values.podDisruptionBudget.enabled }}
{{- $name := include "zonecontroller.fullname" . }}
{{ include "zonecontroller.disruptionBudget" (list . $name (include "zonecontroller.labels" .) (include "zonecontroller.selector" .)) }}
{{- end }}
