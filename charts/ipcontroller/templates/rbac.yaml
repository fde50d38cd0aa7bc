{{- include "ipcontroller.forEachLine" (list . "ipcontroller.line.rbac") }}
{{- define "ipcontroller.line.rbac" }}
{{- if .Values.rbac.create }}
{{- $name := include "ipcontroller.fullname" . }}
{{- $clusterName := printf "%s:%s" .Release.Namespace $name }}
{{- $subject := printf "{kind: ServiceAccount, name: %s, namespace: %s}" (include "ipcontroller.serviceAccountName" . | toYaml) (.Release.Namespace | toYaml) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "ipcontroller.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [configmaps], verbs: [create]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ .Values.configMap | toYaml }}], verbs: [get, list, watch, update]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [{{ .Values.lease | toYaml }}], verbs: [get, update]}
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [create]}
  {{- with .Values.updateURLs }}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $.Values.configMap }}-urls], verbs: [get, update]}
  {{- range . }}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ .secretName | quote }}], verbs: [get]}
  {{- end }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "ipcontroller.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {{ $subject }}
{{- range compact (splitList "," (include "ipcontroller.services" .)) }}
{{- $at := splitList "/" . }}
---
# The Service whose status is the address.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-{{ last $at }}
  namespace: {{ first $at | toYaml }}
  labels:
    {{- include "ipcontroller.labels" $ | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [services], resourceNames: [{{ last $at }}], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-{{ last $at }}
  namespace: {{ first $at | toYaml }}
  labels:
    {{- include "ipcontroller.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-{{ last $at }}}
subjects:
  - {{ $subject }}
{{- end }}
{{- if or (eq .Values.ipv4.mode "node") (eq .Values.ipv6.mode "node") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $clusterName }}
  labels:
    {{- include "ipcontroller.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $clusterName }}
  labels:
    {{- include "ipcontroller.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $clusterName | quote }}}
subjects:
  - {{ $subject }}
{{- end }}
{{- end }}
{{- end }}
