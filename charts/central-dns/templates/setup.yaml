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
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        {{- include "central.podSecurityContext" . | nindent 8 }}
      {{- with include "central.pullSecrets" . | fromJsonArray }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      containers:
        - name: setup
          image: {{ include "central.setupImage" . }}
          imagePullPolicy: {{ .Values.setup.image.pullPolicy }}
          args:
            - central-setup
            - --config=/etc/spokedns/central.yaml
            {{- range (include "central.endpoints" . | fromJson).urls }}
            - --endpoints={{ . }}
            {{- end }}
            - --tls-ca-file=/etc/etcd-root/ca.crt
            - --tls-cert-file=/etc/etcd-root/tls.crt
            - --tls-key-file=/etc/etcd-root/tls.key
            {{- if .Values.setup.passwordsSecret }}
            - --passwords=/etc/etcd-passwords
            {{- end }}
            - --timeout=4m
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            {{- include "central.securityContext" . | nindent 12 }}
          resources:
            {{- toYaml .Values.setup.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/spokedns, readOnly: true}
            - {name: etcd-root, mountPath: /etc/etcd-root, readOnly: true}
            {{- if .Values.setup.passwordsSecret }}
            - {name: passwords, mountPath: /etc/etcd-passwords, readOnly: true}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ $name }}
            items: [{key: central.yaml, path: central.yaml}]
        - name: etcd-root
          {{- include "central.tlsVolume" (list . (include "central.rootSecret" .)) | nindent 10 }}
        {{- with .Values.setup.passwordsSecret }}
        - name: passwords
          secret: {secretName: {{ . }}, defaultMode: 0440}
        {{- end }}
{{- end }}
