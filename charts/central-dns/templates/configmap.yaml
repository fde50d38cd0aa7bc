{{- if not .Values.landscape.zones }}
{{- fail "landscape.zones: must have at least one base domain, such as openmcp.cluster" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "central.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" (list . "coredns") | nindent 4 }}
data:
  # CoreDNS follows it.
  Corefile: |
    {{- include "central.corefile" . | trim | nindent 4 }}
  {{- range .Values.server.zoneFiles }}
  zone.{{ .zone }}: {{ .contents | toJson }}
  {{- end }}
  # What corednsconfig central-setup reads.
  central.yaml: |
    {{- include "central.description" . | nindent 4 }}
  {{- with .Values.tls.trustedCAs }}
  # corednsconfig gives these to the joined clusters.
  trusted-cas.crt: {{ toJson . }}
  {{- end }}
