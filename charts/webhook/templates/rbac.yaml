{{- include "webhook.expand" . -}}
{{- if .Values.rbac.create }}
{{- $subject := printf "{kind: ServiceAccount, name: %s, namespace: %s}" (include "webhook.serviceAccountName" . | toYaml) (.Release.Namespace | toYaml) }}
{{- $name := include "webhook.fullname" . }}
{{- /* Names of cluster-scoped objects contain the namespace, because other namespaces may have a release of the same name. */}}
{{- $clusterName := printf "%s:%s" .Release.Namespace $name }}
{{- with include "webhook.rules" . | trim }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $clusterName }}
  labels:
    {{- include "webhook.labels" $ | nindent 4 }}
rules:
  {{- . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $clusterName }}
  labels:
    {{- include "webhook.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $clusterName | quote }}}
subjects:
  - {{ $subject }}
{{- end }}
{{- if not .Values.companionOnly }}
{{- with include "webhook.externalDNSRules" . | trim }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $clusterName }}:external-dns
  labels:
    {{- include "webhook.labels" $ | nindent 4 }}
rules:
  {{- . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $clusterName }}:external-dns
  labels:
    {{- include "webhook.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "{{ $clusterName }}:external-dns"}
subjects:
  - {{ $subject }}
{{- end }}
{{- if eq .Values.externalDNS.registry "crd" }}
---
# In which external-dns stores its ownership.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-registry
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
rules:
  - {apiGroups: [externaldns.k8s.io], resources: [dnsrecords], verbs: [get, list, watch, create, update, delete]}
  - {apiGroups: [externaldns.k8s.io], resources: [dnsrecords/status], verbs: [get, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-registry
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-registry}
subjects:
  - {{ $subject }}
{{- end }}
{{- end }}
---
# The Lease of the leader, which also stores blocked deletions across restarts, and the owners of records in services without TXT records.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-lease
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [{{ $name | toYaml }}], verbs: [get, update]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ print $name "-owners" | toYaml }}], verbs: [get, create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-lease
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-lease}
subjects:
  - {{ $subject }}
---
# Events on its own pod, and the flags of the external-dns in it. The name of the pod is not known in advance.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-events
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [events], verbs: [create]}
  - {apiGroups: [""], resources: [pods], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-events
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-events}
subjects:
  - {{ $subject }}
{{- if .coreDNS }}
---
# doctor reads the addresses of the name server.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-dns
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [services], resourceNames: [{{ include "webhook.coreDNSName" . }}], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-dns
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-dns}
subjects:
  - {{ $subject }}
{{- end }}
{{- range $target, $settings := include "webhook.targets" . | fromJson }}
{{- $read := dict }}
{{- /* wanIP: {} is a target, too. */}}
{{- if hasKey ($settings | default dict) "wanIP" }}
{{- $read = dict "group" "" "resource" "configmaps" "name" (($settings.wanIP).name | default "spokedns-wan-ip") "namespace" ($settings.wanIP).namespace }}
{{- else if ($settings).service }}
{{- $read = merge (dict "group" "" "resource" "services") $settings.service }}
{{- else if ($settings).gateway }}
{{- $read = merge (dict "group" "gateway.networking.k8s.io" "resource" "gateways") $settings.gateway }}
{{- end }}
{{- if $read }}
{{- $namespace := $read.namespace | default $.Release.Namespace }}
---
# The addresses of target {{ $target }}.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-target-{{ $target }}
  namespace: {{ $namespace | toYaml }}
  labels:
    {{- include "webhook.labels" $ | nindent 4 }}
rules:
  - apiGroups: [{{ $read.group | quote }}]
    resources: [{{ $read.resource }}]
    resourceNames: [{{ $read.name | toYaml }}]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-target-{{ $target }}
  namespace: {{ $namespace | toYaml }}
  labels:
    {{- include "webhook.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-target-{{ $target }}}
subjects:
  - {{ $subject }}
{{- end }}
{{- end }}
{{- end }}
