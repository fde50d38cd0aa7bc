{{- define "central.fullname" -}}
{{- $name := printf "%s-central-dns" (.Release.Name | trunc 33 | trimSuffix "-") -}}
{{- if and (gt (len .Release.Name) 33) (not .Values.fullnameOverride) -}}
{{- /* A release gets a hash only if another one has the shortened name, and then keeps it: installed objects are never renamed. */ -}}
{{- $hashed := printf "%s-%s-central-dns" (.Release.Name | trunc 26 | trimAll "-.") (sha256sum .Release.Name | trunc 6) -}}
{{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-name" .Release.Name (lookup "v1" "ConfigMap" .Release.Namespace $name) -}}
{{- if or (ne $owner .Release.Name) (lookup "v1" "ConfigMap" .Release.Namespace $hashed) -}}{{- $name = $hashed -}}{{- end -}}
{{- end -}}
{{- .Values.fullnameOverride | default $name -}}
{{- end }}

{{- /* Labels pods are found by: include "central.selector" (list . "coredns"). */ -}}
{{- define "central.selector" -}}
app.kubernetes.io/name: spokedns-central-dns
app.kubernetes.io/instance: {{ (first .).Release.Name | toYaml }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- /* Selects the same pods for a second Service. AKS Automatic rejects two Services with equal selectors. */ -}}
{{- define "central.secondSelector" -}}
{{ include "central.selector" . }}
app.kubernetes.io/part-of: {{ get ((first .).Values.podLabels | default dict) "app.kubernetes.io/part-of" | default "spokedns" | quote }}
{{- end }}

{{- define "central.labels" -}}
{{- $ := first . -}}
{{ include "central.selector" . }}
app.kubernetes.io/version: {{ $.Chart.AppVersion | quote }}
app.kubernetes.io/part-of: spokedns
app.kubernetes.io/managed-by: {{ $.Release.Service }}
helm.sh/chart: {{ printf "%s-%s" $.Chart.Name $.Chart.Version | replace "+" "_" }}
{{- end }}

{{- /* Repository and tag or digest. */ -}}
{{- define "central.image" -}}
{{- if .digest -}}{{ .repository }}@{{ .digest }}{{- else -}}{{ .repository }}:{{ .tag }}{{- end -}}
{{- end }}

{{- /* The image of corednsconfig. */ -}}
{{- define "central.setupImage" -}}
{{- $registry := .Values.global.spokednsRegistry | default "" | trimSuffix "/" -}}
{{- $repository := .Values.setup.image.repository | default (and $registry (print $registry "/corednsconfig")) | required "global.spokednsRegistry: must be the registry to which you have pushed the images, such as registry.example.org/spokedns, unless you set setup.image.repository" -}}
{{- $image := dict "repository" $repository "tag" (.Values.setup.image.tag | default .Chart.AppVersion) "digest" .Values.setup.image.digest -}}
{{- include "central.image" $image -}}
{{- end }}

{{- define "central.etcdSecret" -}}{{ .Values.tls.etcdSecret | default (printf "%s-etcd" (include "central.fullname" .)) }}{{- end }}
{{- define "central.coreDNSSecret" -}}{{ .Values.tls.coreDNSSecret | default (printf "%s-coredns" (include "central.fullname" .)) }}{{- end }}
{{- define "central.rootSecret" -}}{{ .Values.tls.rootSecret | default (printf "%s-root" (include "central.fullname" .)) }}{{- end }}

{{- /* Names of the members, as a JSON list under "hosts". */ -}}
{{- define "central.members" -}}
{{- $name := include "central.fullname" . -}}
{{- $hosts := list -}}
{{- range until (int .Values.etcd.replicas) -}}
{{- $hosts = append $hosts (printf "%s-etcd-%d.%s-etcd-members.%s.svc" $name . $name $.Release.Namespace) -}}
{{- end -}}
{{- dict "hosts" $hosts | toJson -}}
{{- end }}

{{- /* URLs of etcd, as a JSON list under "urls". */ -}}
{{- define "central.endpoints" -}}
{{- $urls := .Values.etcd.endpoints -}}
{{- if not $urls -}}
{{- range (include "central.members" . | fromJson).hosts -}}
{{- $urls = append $urls (printf "https://%s:2379" .) -}}
{{- end -}}
{{- end -}}
{{- dict "urls" $urls | toJson -}}
{{- end }}

{{- define "central.securityContext" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{- define "central.podSecurityContext" -}}
{{- toYaml (merge (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) (.Values.podSecurityContext | default dict)) -}}
{{- end }}

{{- define "central.apart" -}}
podAntiAffinity:
  preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 100
      podAffinityTerm:
        topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            {{- include "central.selector" . | nindent 12 }}
{{- end }}

{{- /* The volume claims of the etcd members. An existing StatefulSet keeps its own, because they are immutable. */ -}}
{{- define "central.storage" -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-etcd" (include "central.fullname" .)) -}}
{{- toYaml (first (dig "spec" "volumeClaimTemplates" (list (dict "spec" .Values.etcd.storage)) $installed)).spec -}}
{{- end }}
