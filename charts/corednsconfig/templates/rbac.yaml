{{- if .Values.rbac.create }}
{{- $name := include "corednsconfig.fullname" . }}
{{- $clusterName := printf "%s:%s" .Release.Namespace $name }}
{{- $subject := printf "{kind: ServiceAccount, name: %s, namespace: %s}" (include "corednsconfig.serviceAccountName" . | toYaml) (.Release.Namespace | toYaml) }}
{{- /* Kubeconfigs, and the Secrets that are copied into clusters. */}}
{{- $secrets := printf "- {apiGroups: [\"\"], resources: [secrets], verbs: [get%s]}" (ternary ", list" "" (has "Kubeconfig" .Values.sources)) }}
# DNSForwardings and their status.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $clusterName }}
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
rules:
  - {apiGroups: [dns.spokedns.io], resources: [dnsforwardings], verbs: [get, list, watch, patch]}
  - {apiGroups: [dns.spokedns.io], resources: [dnsforwardings/status], verbs: [patch]}
  # Its UID identifies the management cluster.
  - {apiGroups: [""], resources: [namespaces], resourceNames: [kube-system], verbs: [get]}
  {{- if has "ClusterAPI" .Values.sources }}
  - {apiGroups: [cluster.x-k8s.io], resources: [clusters], verbs: [get, list, patch]}
  {{- end }}
  {{- if has "OpenMCP" .Values.sources }}
  - {apiGroups: [clusters.openmcp.cloud], resources: [clusters], verbs: [get, list, patch]}
  - {apiGroups: [clusters.openmcp.cloud], resources: [accessrequests], verbs: [get, create, patch, delete]}
  {{- end }}
  {{- if or (has "ClusterAPI" .Values.sources) (has "OpenMCP" .Values.sources) }}
  # Kubeconfigs, each read by its name.
  - {apiGroups: [""], resources: [secrets], verbs: [get]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $clusterName }}
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $clusterName | quote }}}
subjects:
  - {{ $subject }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [{{ .Values.lease | toYaml }}], verbs: [get, update]}
  - {apiGroups: ["", events.k8s.io], resources: [events], verbs: [create, patch]}
  {{- if .Values.join }}
  - {apiGroups: [""], resources: [configmaps], verbs: [create]}
  {{- end }}
  {{- if include "corednsconfig.centralMode" . }}
  # Which cluster has which subdomain.
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ .Values.lease }}-subdomains], verbs: [get, update]}
  {{- end }}
  {{- if not .Values.secretsNamespace }}
  {{- $secrets | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {{ $subject }}
{{- with .Values.secretsNamespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-secrets
  namespace: {{ . | toYaml }}
  labels:
    {{- include "corednsconfig.labels" $ | nindent 4 }}
rules:
  {{- $secrets | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-secrets
  namespace: {{ . | toYaml }}
  labels:
    {{- include "corednsconfig.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-secrets}
subjects:
  - {{ $subject }}
{{- end }}
---
# Events on DNSForwardings: for cluster-scoped objects, they are in namespace default.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-events
  namespace: default
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
rules:
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-events
  namespace: default
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-events}
subjects:
  - {{ $subject }}
{{- if has "Local" .Values.sources }}
{{- $writes := eq (default "Apply" .Values.local.mode) "Apply" }}
{{- $untried := and $writes (eq .Values.local.loadGate "Off") }}
{{- $all := .Files.Get "files/rights.yaml" | fromYaml }}
{{- $rights := list $all.plan }}
{{- if $writes }}
{{- $rights = append $rights $all.write }}
{{- end }}
{{- if and $writes (not $untried) }}
{{- $rights = append $rights $all.trial }}
{{- end }}
---
# The output of "corednsconfig rights", for the DNS of this cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $clusterName }}:local
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
rules:
  {{- range $rights }}
  {{- with .cluster }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $clusterName }}:local
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "{{ $clusterName }}:local"}
subjects:
  - {{ $subject }}
{{- range .Values.local.dnsNamespaces }}
{{- if $untried }}
{{- /* Helm cannot adopt a Secret that corednsconfig has created. */}}
{{- $there := lookup "v1" "Secret" . "spokedns-corednsconfig" }}
{{- if or (not $there) (eq $.Release.Name (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $there)) }}
---
# For the previous DNS configuration. corednsconfig has no permission to create this Secret.
apiVersion: v1
kind: Secret
metadata:
  name: spokedns-corednsconfig
  namespace: {{ . | toYaml }}
  labels:
    {{- include "corednsconfig.labels" $ | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # corednsconfig still needs it with other values
{{- end }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-dns
  namespace: {{ . | toYaml }}
  labels:
    {{- include "corednsconfig.labels" $ | nindent 4 }}
rules:
  {{- $namespace := . }}
  {{- range $rights }}
  {{- toYaml (get .namespaces $namespace) | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-dns
  namespace: {{ . | toYaml }}
  labels:
    {{- include "corednsconfig.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-dns}
subjects:
  - {{ $subject }}
{{- end }}
{{- range .Values.local.installRights }}
{{- $kind := ternary "Role" "ClusterRole" (not (empty .namespace)) }}
{{- $installs := ternary (printf "%s-installs" $name) (printf "%s:installs" $clusterName) (not (empty .namespace)) }}
---
# external-dns in this cluster.
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ $installs }}
  {{- with .namespace }}
  namespace: {{ . | toYaml }}
  {{- end }}
  labels:
    {{- include "corednsconfig.labels" $ | nindent 4 }}
rules:
  {{- toYaml .rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: {{ $installs }}
  {{- with .namespace }}
  namespace: {{ . | toYaml }}
  {{- end }}
  labels:
    {{- include "corednsconfig.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $installs | quote }}}
subjects:
  - {{ $subject }}
{{- end }}
{{- end }}
{{- end }}
