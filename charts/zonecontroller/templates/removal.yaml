{{- if .Values.removal.enabled }}
# Runs before the release is uninstalled, to remove finalizers: otherwise the objects could not be deleted later.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "zonecontroller.fullname" . }}-removal
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "zonecontroller.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: zonecontroller-removal
        app.kubernetes.io/instance: {{ .Release.Name | toYaml }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ include "zonecontroller.serviceAccountName" . }}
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
        - name: zonecontroller
          image: {{ include "zonecontroller.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - retire
            - --lease={{ .Values.lease }}
            - --log-level={{ .Values.logLevel }}
            - --log-format={{ .Values.logFormat }}
          env:
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            {{- with .Values.env }}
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
