{{- if .Values.setup.enabled }}
{{- $name := include "central.fullname" . }}
{{- $who := list . "setup" }}
{{- $report := include "central.hookReport" (list . "hook-failed") | fromJson }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-setup
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" $who | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with $report.annotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  # It waits for etcd itself, and can run again.
  backoffLimit: 5
  activeDeadlineSeconds: 3600 # a Job whose pod cannot start also ends
  ttlSecondsAfterFinished: {{ int $report.keptFor }}
  template:
    metadata:
      labels:
        {{- include "central.labels" $who | nindent 8 }}
        {{- include "central.jobLabels" . | nindent 8 }}
      # With a sidecar, the Job would not complete.
      annotations:
        sidecar.istio.io/inject: "false"
        linkerd.io/inject: disabled
        {{- include "central.trustAnnotation" . | nindent 8 }}
    spec:
      restartPolicy: OnFailure
      {{- include "central.setupPod" (list .) | nindent 6 }}
{{- if .Values.networkPolicy.enabled }}
{{- $metadata := dict "name" (print $name "-setup") "namespace" .Release.Namespace "labels" (include "central.labels" $who | fromYaml) }}
{{- include "central.jobPolicy" (dict "metadata" $metadata "pods" (include "central.selector" $who | fromYaml) "hooks" "post-install,post-upgrade") }}
{{- end }}
---
{{- $who = list . "watch" }}
# An etcd that has lost its data has no users, and lets each cluster write all names. This repeats the setup.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-watch
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" $who | nindent 4 }}
spec:
  replicas: 1
  selector:
    matchLabels:
      {{- include "central.selector" $who | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "central.labels" $who | nindent 8 }}
        {{- include "central.podLabels" . | nindent 8 }}
      {{- with include "central.trustAnnotation" . }}
      annotations:
        {{- . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "central.setupPod" (list . "--watch") | nindent 6 }}
{{- end }}
