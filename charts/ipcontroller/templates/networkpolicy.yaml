{{- include "ipcontroller.forEachLine" (list . "ipcontroller.line.networkPolicy") }}
{{- define "ipcontroller.line.networkPolicy" }}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "ipcontroller.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "ipcontroller.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "ipcontroller.selector" . | nindent 6 }}
  policyTypes:
    - Ingress
    {{- if .Values.networkPolicy.egress.enabled }}
    - Egress
    {{- end }}
  ingress:
    - ports:
        - {port: {{ $.Values.port | default 8080 }}, protocol: TCP}
      {{- if .Values.networkPolicy.from }}
      from:
        {{- toYaml .Values.networkPolicy.from | nindent 8 }}
      {{- else if eq .Values.service.type "ClusterIP" }}
      from:
        - namespaceSelector: {}
      {{- end }}
  {{- if .Values.networkPolicy.egress.enabled }}
  egress:
    # Names.
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    # The API server.
    - ports:
        {{- range .Values.networkPolicy.egress.apiServerPorts }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- if or (eq .Values.ipv4.mode "echo") (has .Values.ipv6.mode (list "echo" "prefix")) }}
    # The address providers: HTTPS, DNS over TLS, STUN of Google and of others.
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 853, protocol: TCP}
        - {port: 19302, protocol: UDP}
        - {port: 3478, protocol: UDP}
    {{- end }}
    {{- if .Values.updateURLs }}
    # The update URLs.
    - ports:
        - {port: 443, protocol: TCP}
    {{- end }}
    {{- with .Values.networkPolicy.egress.extra }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
