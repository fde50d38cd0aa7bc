{{- include "webhook.expand" . -}}
{{- range .Values.externalSecrets }}
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: {{ .name }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" $ | nindent 4 }}
spec:
  refreshInterval: {{ .refreshInterval | default "1h" }}
  secretStoreRef:
    name: {{ .secretStoreRef.name }}
    kind: {{ .secretStoreRef.kind | default "SecretStore" }}
  target: {name: {{ .name }}, creationPolicy: Owner}
  data:
    {{- toYaml .data | nindent 4 }}
{{- end }}
