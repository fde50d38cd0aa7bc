{{- $name := include "nameserver.fullname" . }}
{{- $who := list . "server" }}
{{ include "nameserver.dnsService" (dict
  "root" . "name" $name "values" .Values.service "path" "service" "tcpUse" "zone transfers and long answers"
  "isPublic" (ne .Chart.Name "internalDNS")
  "labels" (include "nameserver.labels" $who) "selector" (include "nameserver.selector" $who)) }}
---
# Gives each server a name. A server must be reachable before it is ready, to get its zones.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-servers
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "nameserver.labels" (list . "") | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "nameserver.selector" (list . "") | nindent 4 }}
  ports:
    - {name: dns, port: 5353, targetPort: dns, protocol: UDP}
    - {name: dns-tcp, port: 5353, targetPort: dns-tcp, protocol: TCP}
    - {name: control, port: 9953, targetPort: control, protocol: TCP}
{{- if ne .Values.primary "None" }}
---
# For updates.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-primary
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "nameserver.labels" (list . "") | nindent 4 }}
spec:
  publishNotReadyAddresses: true # a primary that has lost the keys of one zone still accepts updates of the others
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}{{ if eq .Values.primary "Hidden" }}-hidden{{ end }}-0
  ports:
    - {name: dns, port: 53, targetPort: dns, protocol: UDP}
    - {name: dns-tcp, port: 53, targetPort: dns-tcp, protocol: TCP}
{{- end }}
