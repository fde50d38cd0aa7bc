{{- range $name, $spec := .Values.forwardings }}
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSForwarding
metadata:
  name: {{ $name | toYaml }}
  labels:
    {{- include "corednsconfig.labels" $ | nindent 4 }}
  annotations:
    {{- include "corednsconfig.forwardingAnnotations" $ | nindent 4 }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}
