{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "zonecontroller.serviceAccountName" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "zonecontroller.labels" . | nindent 4 }}
  annotations:
    {{- toYaml (merge (dict) (.Values.serviceAccount.annotations | default dict) (dict "argocd.argoproj.io/sync-options" "PruneLast=true")) | nindent 4 }}
{{- end }}
