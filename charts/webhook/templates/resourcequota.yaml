{{- include "webhook.expand" . -}}
{{- if not .Values.companionOnly }}
{{ include "webhook.priorityQuota" (list . (include "webhook.labels" .)) }}
{{- end }}
