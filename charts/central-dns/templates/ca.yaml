{{- if .Values.tls.createCA }}
{{- /* The Secrets are not part of the release, so each rendering gives the same result. Like etcd's volumes, they outlive the release. */ -}}
{{- if .Values.tls.certManager.enabled }}
{{- fail "tls.createCA is true: must be false with tls.certManager.enabled, because both create the certificates" }}
{{- end }}
{{- if .Values.etcd.endpoints }}
{{- fail "tls.createCA is true: must be false with etcd.endpoints, because that etcd has its own CA" }}
{{- end }}
{{- $fullname := include "central.fullname" . }}
{{- $name := printf "%s-ca" $fullname }}
{{- $who := list . "ca" }}
{{- $certificates := list (include "central.etcdSecret" .) (include "central.coreDNSSecret" .) (include "central.rootSecret" .) }}
{{- $hosts := concat (include "central.members" . | fromJson).hosts (list (printf "%s-etcd.%s.svc" $fullname .Release.Namespace) "127.0.0.1") (include "central.etcdHosts" . | splitList " " | compact) }}
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $metadata := dict "name" $name "namespace" .Release.Namespace "labels" (include "central.labels" $who | fromYaml) "annotations" $hook }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- toYaml $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $name | quote }}], verbs: [get]}
  - {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson $certificates }}, verbs: [get, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | toYaml }}}
---
{{- $_ := set $hook "helm.sh/hook-weight" "1" }}
{{- $report := include "central.hookReport" (list . "hook-failed") | fromJson }}
{{- $_ := merge $hook $report.annotations }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  backoffLimit: 1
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
      serviceAccountName: {{ $name }}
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
          args:
            - central-certificates
            - --namespace={{ .Release.Namespace }}
            - --ca-secret={{ $name }}
            - --etcd-secret={{ include "central.etcdSecret" . }}
            {{- range $hosts }}
            - {{ print "--etcd-host=" . | quote }}
            {{- end }}
            - --coredns-secret={{ include "central.coreDNSSecret" . }}
            - --coredns-user={{ trimPrefix "/" .Values.landscape.path }}.coredns
            - --root-secret={{ include "central.rootSecret" . }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            {{- include "central.securityContext" . | nindent 12 }}
          resources:
            {{- toYaml .Values.setup.resources | nindent 12 }}
{{- if .Values.networkPolicy.enabled }}
{{- include "central.jobPolicy" (dict "metadata" $metadata "pods" (include "central.selector" $who | fromYaml) "hooks" (get $hook "helm.sh/hook")) }}
{{- end }}
{{- end }}
