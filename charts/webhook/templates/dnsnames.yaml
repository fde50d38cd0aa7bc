{{- include "webhook.expand" . -}}
{{- if and .Values.rbac.create .Values.rbac.dnsNames }}
{{- $role := printf "%s:%s:dnsnames" .Release.Namespace (include "webhook.fullname" .) }}
# This role also owns the DNSNames, so Kubernetes deletes them with it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
rules:
  - {apiGroups: [dns.spokedns.io], resources: [dnsnames], verbs: [list, watch, create, patch, delete]}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], resourceNames: [{{ $role | quote }}], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role | quote }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "webhook.serviceAccountName" . | toYaml }}, namespace: {{ .Release.Namespace | toYaml }}}
---
# Whoever has the role view, edit or admin in a namespace can read its DNSNames.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}-view
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - {apiGroups: [dns.spokedns.io], resources: [dnsnames], verbs: [get, list, watch]}
{{- end }}
