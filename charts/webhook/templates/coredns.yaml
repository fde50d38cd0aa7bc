{{- include "webhook.expand" . -}}
{{- if .coreDNS }}
{{ include "webhook.dnsService" (dict
  "root" . "name" (include "webhook.coreDNSName" .) "values" .Values.coredns.service "path" "coredns.service"
  "labels" (include "webhook.labels" .) "selector" (include "webhook.selector" .)) }}
{{- end }}
