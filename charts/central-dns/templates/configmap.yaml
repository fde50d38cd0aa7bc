{{- if not .Values.landscape.zones }}
{{- fail "landscape.zones: must have at least one base domain, such as openmcp.cluster" }}
{{- end }}
{{- $zones := include "central.zones" . | fromJson }}
{{- $input := merge (include "central.description" . | fromYaml) (dict
  "maxTTLSeconds" (int .Values.server.maxTTLSeconds) "staleForSeconds" (int .Values.server.staleForSeconds)
  "allZones" $zones.all "hostZones" $zones.forward "commonParents" (include "central.commonParents" . | fromJsonArray)) }}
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
    {{- include "central.corefile" $input | trim | nindent 4 }}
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
