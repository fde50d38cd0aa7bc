{{- if .Values.podDisruptionBudget.enabled }}
{{- $name := include "corednsconfig.fullname" . }}
{{ include "corednsconfig.disruptionBudget" (list . $name (include "corednsconfig.labels" .) (include "corednsconfig.selector" .)) }}
{{- end }}
