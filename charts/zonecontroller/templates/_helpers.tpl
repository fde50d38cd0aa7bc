{{- define "zonecontroller.fullname" -}}
{{- $name := printf "%s-zonecontroller" (.Release.Name | trunc 31 | trimSuffix "-") -}}
{{- if and (gt (len .Release.Name) 31) (not .Values.fullnameOverride) -}}
{{- /* A release gets a hash only if another one has the shortened name, and then keeps it: installed objects are never renamed. */ -}}
{{- $hashed := printf "%s-%s-zonecontroller" (.Release.Name | trunc 24 | trimAll "-.") (sha256sum .Release.Name | trunc 6) -}}
{{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-name" .Release.Name (lookup "apps/v1" "Deployment" .Release.Namespace $name) -}}
{{- if or (ne $owner .Release.Name) (lookup "apps/v1" "Deployment" .Release.Namespace $hashed) -}}{{- $name = $hashed -}}{{- end -}}
{{- end -}}
{{- .Values.fullnameOverride | default $name -}}
{{- end }}

{{- define "zonecontroller.selector" -}}
app.kubernetes.io/name: spokedns-zonecontroller
app.kubernetes.io/instance: {{ .Release.Name | toYaml }}
{{- end }}

{{- define "zonecontroller.labels" -}}
{{ include "zonecontroller.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/part-of: spokedns
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "zonecontroller.serviceAccountName" -}}
{{- .Values.serviceAccount.name | default (include "zonecontroller.fullname" .) -}}
{{- end }}

{{- define "zonecontroller.image" -}}
{{- $registry := .Values.global.spokednsRegistry | default "" | trimSuffix "/" -}}
{{- $repository := .Values.image.repository | default (and $registry (print $registry "/zonecontroller")) | required "global.spokednsRegistry: must be the registry to which you have pushed the images, such as registry.example.org/spokedns, unless you set image.repository" -}}
{{- if .Values.image.digest -}}
{{- printf "%s@%s" $repository .Values.image.digest -}}
{{- else -}}
{{- printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) -}}
{{- end -}}
{{- end }}
