{{- /* With --reuse-values, the value can be missing. */ -}}
{{- if or (not .Values.check) .Values.check.enabled }}
{{- /*
Starts a copy of a server without its zones, before a server is stopped. A StatefulSet never replaces a pod that does not become ready, not
even after a revert. It would with the policy Parallel, but that cannot be set on an existing one.
*/ -}}
{{- $servers := include (print .Template.BasePath "/statefulset.yaml") . | fromYaml }}
{{- $name := print $servers.metadata.name "-check" }}
{{- $pod := omit $servers.spec.template.spec "affinity" }}
{{- /* Rules about other pods could leave no node for a further one. */ -}}
{{- with pick $servers.spec.template.spec.affinity "nodeAffinity" }}{{ $_ := set $pod "affinity" . }}{{ end }}
{{- $_ := set (unset $pod "priorityClassName") "restartPolicy" "Never" }}
{{- with include "nameserver.hookPriority" .Values.priorityClassName }}{{ $_ := set $pod "priorityClassName" . }}{{ end }}

{{- /* A Secret can still come with a first installation, with a parent chart other than ours, and with the sync of Argo CD. */ -}}
{{- $isOurs := regexMatch "^(nameserver|spokedns/charts/[^/]+)/templates$" .Template.BasePath }}
{{- $needsSecrets := and $isOurs (lookup "apps/v1" "StatefulSet" .Release.Namespace $servers.metadata.name) }}
{{- $keys := list }}
{{- range $pod.volumes }}
{{- if .configMap }}{{ $_ := set .configMap "name" $name }}{{ end }}
{{- if .secret }}
{{- $_ := set .secret "optional" (not $needsSecrets) }}
{{- if not $needsSecrets }}{{ $keys = append $keys .name }}{{ end }}
{{- end }}
{{- end }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "zones" "emptyDir" dict)) }}

{{- /* Sidecars are left out: one that makes backups would save the empty volume. */ -}}
{{- $named := omit (first $pod.containers) "ports" "startupProbe" "livenessProbe" "readinessProbe" "lifecycle" }}
{{- $script := list
  (printf `for secret in %s; do [ -e /etc/nameserver/$secret/key ] || exec named -V; done` (join " " $keys))
  `"$@" &`
  `until sh /etc/nameserver/config/loaded 2>/dev/null; do kill -0 $! 2>/dev/null || exit 1; sleep 1; done` }}
{{- $_ := set $named "command" (concat (list "sh" "-c" (join "\n" $script) "sh") $named.command) }}
{{- $_ := set $pod "containers" (list (set $named "terminationMessagePolicy" "FallbackToLogsOnError")) }}
{{- $report := include "nameserver.hookReport" (list . "hook-failed") | fromJson }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "nameserver.labels" (list . "check") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  {{- include "nameserver.files" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "nameserver.labels" (list . "check") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with $report.annotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 900 # a Job whose pod cannot start also ends
  ttlSecondsAfterFinished: {{ int $report.keptFor }}
  template:
    metadata:
      # With a sidecar, the Job would not complete.
      annotations:
        {{- toYaml (merge (dict "sidecar.istio.io/inject" "false" "linkerd.io/inject" "disabled") (.Values.podAnnotations | default dict)) | nindent 8 }}
      labels:
        app.kubernetes.io/name: spokedns-nameserver-check
        app.kubernetes.io/instance: {{ .Release.Name | toYaml }}
        {{- include "nameserver.jobLabels" . | nindent 8 }}
    spec:
      {{- toYaml $pod | nindent 6 }}
{{- end }}
