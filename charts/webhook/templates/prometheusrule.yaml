{{- include "webhook.expand" . -}}
{{- include "webhook.prometheusRule" (list . (include "webhook.labels" .)) }}
