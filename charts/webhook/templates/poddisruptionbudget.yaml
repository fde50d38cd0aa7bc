{{- include "webhook.expand" . -}}
{{- $isWanted := .Values.podDisruptionBudget.enabled }}
{{- if and (not $isWanted) (gt (int .Values.replicas) 1) }}
{{- /* Without cluster roles, the release may be that of a tenant, who may not list nodes. */}}
{{- $isWanted = or (not .Values.rbac.create) .Values.externalDNS.namespace (not (include "webhook.hasSingleNode" .)) }}
{{- end }}
{{- if and $isWanted (not .Values.companionOnly) }}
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
