{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "zonecontroller.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "zonecontroller.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "zonecontroller.selector" . | nindent 6 }}
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - {port: {{ $.Values.port | default 8080 }}, protocol: TCP}
      from:
        {{- if .Values.networkPolicy.metricsFrom }}
        {{- toYaml .Values.networkPolicy.metricsFrom | nindent 8 }}
        {{- else }}
        - namespaceSelector: {}
        {{- end }}
    # Transfers of new zones.
    - ports:
        - {port: {{ .Values.transfer.port }}, protocol: TCP}
        - {port: {{ .Values.transfer.port }}, protocol: UDP}
      {{- with .Values.networkPolicy.serversFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
