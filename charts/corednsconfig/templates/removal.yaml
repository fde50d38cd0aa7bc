{{- if and .Values.removal.enabled (include "corednsconfig.forwardingNames" .) }}
# Runs before the release is uninstalled, while the controller can still remove its forwarding rules.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "corednsconfig.fullname" . }}-removal
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: corednsconfig-removal
        app.kubernetes.io/instance: {{ .Release.Name | toYaml }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ include "corednsconfig.serviceAccountName" . }}
      enableServiceLinks: false
      securityContext:
        {{- toYaml (merge (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) (.Values.podSecurityContext | default dict)) | nindent 8 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      containers:
        - name: corednsconfig
          image: {{ include "corednsconfig.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - remove
            - --patience={{ .Values.removal.patience }}
            - --log-level={{ .Values.logLevel }}
            - --log-format={{ .Values.logFormat }}
            {{- range include "corednsconfig.forwardingNames" . | splitList " " }}
            - {{ . | toYaml }}
            {{- end }}
          {{- with .Values.env }}
          env:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
