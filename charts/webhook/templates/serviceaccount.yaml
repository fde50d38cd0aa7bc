{{- include "webhook.expand" . -}}
{{- if and .Values.serviceAccount.create (not .Values.companionOnly) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "webhook.serviceAccountName" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
    {{- with .Values.serviceAccount.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with include "webhook.identity" . | trim }}
  annotations:
    {{- . | nindent 4 }}
  {{- end }}
{{- end }}
