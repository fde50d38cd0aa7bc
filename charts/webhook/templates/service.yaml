{{- include "webhook.expand" . -}}
{{- if not .Values.companionOnly }}
# Only for metrics. targetPort is a number, because older versions of Kubernetes do not find a sidecar's ports by name.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "webhook.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
spec:
  clusterIP: None
  selector:
    {{- include "webhook.selector" . | nindent 4 }}
    {{- if .coreDNS }}
    # AKS Automatic rejects two Services with equal selectors.
    app.kubernetes.io/part-of: {{ get (.Values.podLabels | default dict) "app.kubernetes.io/part-of" | default "spokedns" | quote }}
    {{- end }}
  ports:
    - {name: webhook, port: 8080, targetPort: 8080, protocol: TCP}
    - {name: external-dns, port: 7979, targetPort: 7979, protocol: TCP}
{{- end }}
