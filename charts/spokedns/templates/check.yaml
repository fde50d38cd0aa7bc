{{- /* The release's own servers, for the webhook's check Job: an upgrade may give them the key that they still refuse. */ -}}
{{- $servers := list }}
{{- range pick .Subcharts "publicDNS" "internalDNS" }}
{{- $values := .Values }}
{{- $name := include "nameserver.fullname" . }}
{{- $servers = concat $servers (list $name (print $name "-primary") (print $name "-servers") $values.service.loadBalancerIP) }}
{{- end }}
{{- with .Subcharts.centralDNS }}
{{- $name := include "central.fullname" . }}
{{- $servers = concat $servers (list (print $name "-etcd") (print $name "-etcd-members")) }}
{{- end }}
{{- with .Subcharts.webhook }}
{{- $values := .Values }}
{{- if and $servers $values.check.enabled (not $values.companionOnly) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "webhook.fullname" . }}-servers-check
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,post-install
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  servers: {{ compact $servers | join " " | quote }}
{{- end }}
{{- end }}
