{{- if .Values.tls.certManager.enabled }}
{{- $name := include "central.fullname" . }}
{{- $issuer := dict "name" (required "tls.certManager.issuerRef.name: must be an issuer whose CA is used only for this etcd" .Values.tls.certManager.issuerRef.name) "kind" .Values.tls.certManager.issuerRef.kind "group" "cert-manager.io" }}
{{- if not .Values.etcd.endpoints }}
{{- $dnsNames := .Values.tls.certManager.dnsNames | default list }}
{{- $addresses := .Values.tls.certManager.ipAddresses | default list }}
{{- range include "central.etcdHosts" . | splitList " " | compact }}
{{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . | uniq }}{{ else }}{{ $dnsNames = append $dnsNames . | uniq }}{{ end }}
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-etcd
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" (list . "etcd") | nindent 4 }}
spec:
  secretName: {{ include "central.etcdSecret" . }}
  commonName: {{ $name }}-etcd
  duration: {{ .Values.tls.certManager.duration }}
  usages: [server auth, client auth]
  dnsNames:
    # No wildcard: members look these names up, to verify each other's address.
    {{- range (include "central.members" . | fromJson).hosts }}
    - {{ . }}
    {{- end }}
    - {{ $name }}-etcd.{{ .Release.Namespace }}.svc
    {{- range $dnsNames }}
    - {{ . | quote }}
    {{- end }}
  ipAddresses:
    - 127.0.0.1
    {{- range $addresses }}
    - {{ . | quote }}
    {{- end }}
  issuerRef: {{ toJson $issuer }}
---
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-coredns
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" (list . "coredns") | nindent 4 }}
spec:
  secretName: {{ include "central.coreDNSSecret" . }}
  # The user in etcd.
  commonName: {{ trimPrefix "/" .Values.landscape.path }}.coredns
  duration: {{ .Values.tls.certManager.duration }}
  usages: [client auth]
  issuerRef: {{ toJson $issuer }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-root
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" (list . "setup") | nindent 4 }}
spec:
  secretName: {{ include "central.rootSecret" . }}
  commonName: root
  duration: {{ .Values.tls.certManager.duration }}
  usages: [client auth]
  issuerRef: {{ toJson $issuer }}
{{- end }}
