{{- include "ipcontroller.forEachLine" (list . "ipcontroller.line.budget") }}
{{- define "ipcontroller.line.budget" }}
{{- if .Values.podDisruptionBudget.enabled }}
{{- $name := include "ipcontroller.fullname" . }}
{{ include "ipcontroller.disruptionBudget" (list . $name (include "ipcontroller.labels" .) (include "ipcontroller.selector" .)) }}
{{- end }}
{{- end }}
