{{- include "webhook.expand" . -}}
{{- $isWanted := .Values.podDisruptionBudget.enabled }}
{{- if and (not $isWanted) (gt (int .Values.replicas) 1) }}
{{- /* Without cluster roles, the release may be that of a tenant, who may not list nodes. */}}
{{- $isWanted = or (not .Values.rbac.create) .Values.externalDNS.namespace (not (include "webhook.hasSingleNode" .)) }}
{{- end }}
{{- if and $isWanted (not .Values.companionOnly) }}
{{- $name := include "webhook.fullname" . }}
{{ include "webhook.disruptionBudget" (list . $name (include "webhook.labels" .) (include "webhook.selector" .)) }}
{{- end }}
