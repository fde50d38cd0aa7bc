{{- if .Values.rbac.create }}
{{- $name := include "zonecontroller.fullname" . }}
{{- $clusterName := printf "%s:%s" .Release.Namespace $name }}
{{- $subject := printf "{kind: ServiceAccount, name: %s, namespace: %s}" (include "zonecontroller.serviceAccountName" . | toYaml) (.Release.Namespace | toYaml) }}
{{- $rights := .Files.Get "files/rights.yaml" | fromYaml }}
{{- /* A pruned controller still needs these permissions while it stops, to remove its finalizers. */}}
{{- $prunedLast := "{argocd.argoproj.io/sync-options: PruneLast=true}" }}
# The output of "zonecontroller rights", for objects in all namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $clusterName }}
  labels:
    {{- include "zonecontroller.labels" . | nindent 4 }}
  annotations: {{ $prunedLast }}
rules:
  {{- toYaml $rights.cluster | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $clusterName }}
  labels:
    {{- include "zonecontroller.labels" . | nindent 4 }}
  annotations: {{ $prunedLast }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $clusterName | quote }}}
subjects:
  - {{ $subject }}
---
# The ledger and the Lease.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "zonecontroller.labels" . | nindent 4 }}
  annotations: {{ $prunedLast }}
rules:
  {{- toYaml $rights.own | nindent 2 }}
  {{- if .Values.removal.enabled }}
  - {apiGroups: [apps], resources: [deployments], resourceNames: [{{ $name | quote }}], verbs: [get]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "zonecontroller.labels" . | nindent 4 }}
  annotations: {{ $prunedLast }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {{ $subject }}
{{- range .Values.serverNamespaces | default (list .Release.Namespace) }}
---
# The Secrets with the servers' keys.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-keys
  namespace: {{ . | toYaml }}
  labels:
    {{- include "zonecontroller.labels" $ | nindent 4 }}
rules:
  {{- toYaml $rights.keys | nindent 2 }}
  {{- with $.Values.rotatedSecrets }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson . }}
    verbs: [update]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-keys
  namespace: {{ . | toYaml }}
  labels:
    {{- include "zonecontroller.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-keys}
subjects:
  - {{ $subject }}
{{- end }}
{{- end }}
