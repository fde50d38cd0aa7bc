{{- if and .Values.check.enabled .Values.setup.enabled }}
{{- /* Runs before the upgrade, without the release's new objects and Secrets. */ -}}
{{- $name := printf "%s-check" (include "central.fullname" .) }}
{{- $who := list . "check" }}
{{- $report := include "central.hookReport" (list . "hook-failed") | fromJson }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" $who | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  central.yaml: |
    {{- include "central.description" . | nindent 4 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" $who | nindent 4 }}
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
        sidecar.istio.io/inject: "false"
        linkerd.io/inject: disabled
      labels:
        {{- include "central.labels" $who | nindent 8 }}
        {{- include "central.jobLabels" . | nindent 8 }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        {{- include "central.podSecurityContext" . | nindent 8 }}
      {{- with include "central.pullSecrets" . | fromJsonArray }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "central.hookPriority" .Values.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      containers:
        - name: corednsconfig
          image: {{ include "central.setupImage" . }}
          imagePullPolicy: {{ .Values.setup.image.pullPolicy }}
          args: [central-corefile, --config=/etc/spokedns/central.yaml]
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            {{- include "central.securityContext" . | nindent 12 }}
          resources:
            {{- toYaml .Values.setup.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/spokedns, readOnly: true}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
{{- end }}
