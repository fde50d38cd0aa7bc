{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "nameserver.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "nameserver.labels" (list . "") | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "nameserver.selector" (list . "") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # DNS queries, from everywhere: the load balancer restricts them.
    - ports:
        - {port: 5353, protocol: UDP}
        - {port: 5353, protocol: TCP}
    - ports:
        - {port: 9953, protocol: TCP}
      from:
        {{- if .Values.networkPolicy.controlFrom }}
        {{- toYaml .Values.networkPolicy.controlFrom | nindent 8 }}
        {{- else }}
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/name: spokedns-zonecontroller}
        {{- end }}
        # For the readiness probe of the primary.
        - podSelector:
            matchLabels:
              {{- include "nameserver.selector" (list . "") | nindent 14 }}
    {{- with .Values.networkPolicy.ingress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
