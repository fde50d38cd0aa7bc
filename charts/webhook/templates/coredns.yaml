{{- include "webhook.expand" . -}}
{{- if .coreDNS }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "webhook.coreDNSName" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
  {{- with .Values.coredns.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.coredns.service.type }}
  ipFamilyPolicy: {{ .Values.coredns.service.ipFamilyPolicy }}
  {{- with .Values.coredns.service.clusterIP }}
  clusterIP: {{ . | quote }}
  {{- end }}
  {{- if eq .Values.coredns.service.type "LoadBalancer" }}
  {{- with .Values.coredns.service.loadBalancerIP }}
  loadBalancerIP: {{ . | quote }}
  {{- end }}
  {{- with .Values.coredns.service.loadBalancerClass }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- with .Values.coredns.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "webhook.selector" . | nindent 4 }}
  ports:
    - {name: dns, port: 53, targetPort: dns, protocol: UDP}
    - {name: dns-tcp, port: 53, targetPort: dns-tcp, protocol: TCP}
{{- end }}
