{{- /* As a dependency, the chart uses its alias, so that a release can contain it twice. */ -}}
{{- define "nameserver.fullname" -}}
{{- $chart := .Chart.Name | kebabcase | trunc 13 | trimSuffix "-" -}}
{{- $name := printf "%s-%s" (.Release.Name | trunc 31 | trimSuffix "-") $chart -}}
{{- if and (gt (len .Release.Name) 31) (not .Values.fullnameOverride) -}}
{{- /* A release gets a hash only if another one has the shortened name, and then keeps it: installed objects are never renamed. */ -}}
{{- $hashed := printf "%s-%s-%s" (.Release.Name | trunc 24 | trimAll "-.") (sha256sum .Release.Name | trunc 6) $chart -}}
{{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-name" .Release.Name (lookup "v1" "ConfigMap" .Release.Namespace $name) -}}
{{- if or (ne $owner .Release.Name) (lookup "v1" "ConfigMap" .Release.Namespace $hashed) -}}{{- $name = $hashed -}}{{- end -}}
{{- end -}}
{{- .Values.fullnameOverride | default $name -}}
{{- end }}

{{- /* The label by which DNSZones find the servers, and the webhook the zones. */ -}}
{{- define "nameserver.mark" -}}
dns.spokedns.io/nameserver: {{ include "nameserver.fullname" . | toYaml }}
{{- end }}

{{- /* Labels pods are found by: include "nameserver.selector" (list . "server"). */ -}}
{{- define "nameserver.selector" -}}
app.kubernetes.io/name: spokedns-nameserver
app.kubernetes.io/instance: {{ (first .).Release.Name | toYaml }}
{{ include "nameserver.mark" (first .) }}
{{- with last . }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end }}

{{- define "nameserver.labels" -}}
{{- $ := first . -}}
{{ include "nameserver.selector" . }}
app.kubernetes.io/version: {{ $.Chart.AppVersion | quote }}
app.kubernetes.io/part-of: spokedns
app.kubernetes.io/managed-by: {{ $.Release.Service }}
helm.sh/chart: {{ printf "%s-%s" $.Chart.Name $.Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "nameserver.image" -}}
{{- if .Values.image.digest -}}{{ .Values.image.repository }}@{{ .Values.image.digest }}{{- else -}}{{ .Values.image.repository }}:{{ .Values.image.tag }}{{- end -}}
{{- end }}

{{- define "nameserver.tsigSecret" -}}{{ .Values.tsig.existingSecret | default (printf "%s-tsig" (include "nameserver.fullname" .)) }}{{- end }}
{{- define "nameserver.controlSecret" -}}{{ .Values.control.existingSecret | default (printf "%s-control" (include "nameserver.fullname" .)) }}{{- end }}

{{- /* The volume claims of a StatefulSet; an existing one keeps its own (immutable): include "nameserver.storage" (list . "name"). */ -}}
{{- define "nameserver.storage" -}}
{{- $ := first . -}}
{{- $installed := lookup "apps/v1" "StatefulSet" $.Release.Namespace (last .) -}}
{{- toYaml (first (dig "spec" "volumeClaimTemplates" (list (dict "spec" $.Values.storage)) $installed)).spec -}}
{{- end }}

{{- /* The StatefulSets, as a JSON list under "sets": the servers that clients query, and a hidden primary. */ -}}
{{- define "nameserver.sets" -}}
{{- $name := include "nameserver.fullname" . -}}
{{- $sets := list (dict "name" $name "component" "server" "replicas" .Values.replicas) -}}
{{- if eq .Values.primary "Hidden" -}}
{{- $sets = append $sets (dict "name" (printf "%s-hidden" $name) "component" "hidden" "replicas" 1) -}}
{{- end -}}
{{- dict "sets" $sets | toJson -}}
{{- end }}
