{{- include "ipcontroller.forEachLine" (list . "ipcontroller.line.service") }}
{{- define "ipcontroller.line.service" }}
{{- if .Values.service.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ipcontroller.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "ipcontroller.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "ipcontroller.selector" . | nindent 4 }}
  ports:
    - {name: http, port: {{ .Values.service.port }}, targetPort: http, protocol: TCP}
    {{- range .Values.service.extraPorts }}
    - {name: http-{{ . }}, port: {{ . }}, targetPort: http, protocol: TCP}
    {{- end }}
{{- end }}
{{- end }}
