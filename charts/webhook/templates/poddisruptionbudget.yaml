{{- include "webhook.expand" . -}}
{{- if and (or .Values.podDisruptionBudget.enabled (gt (int .Values.replicas) 1)) (not .Values.companionOnly) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "webhook.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "webhook.selector" . | nindent 6 }}
{{- end }}
