{{- include "webhook.expand" . -}}
{{- include "webhook.dashboard" (list . (include "webhook.labels" .)) }}
