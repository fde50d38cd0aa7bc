{{- if .Values.podDisruptionBudget.enabled }}
{{- $name := include "ipcontroller.fullname" . }}
{{ include "ipcontroller.disruptionBudget" (list . $name (include "ipcontroller.labels" .) (include "ipcontroller.selector" .)) }}
{{- end }}
