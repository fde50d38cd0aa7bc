{{- define "ipcontroller.fullname" -}}
{{- $name := printf "%s-ipcontroller" (.Release.Name | trunc 37 | trimSuffix "-") -}}
{{- if and (gt (len .Release.Name) 37) (not .Values.fullnameOverride) -}}
{{- /* A release gets a hash only if another one has the shortened name, and then keeps it: installed objects are never renamed. */ -}}
{{- $hashed := printf "%s-%s-ipcontroller" (.Release.Name | trunc 30 | trimAll "-.") (sha256sum .Release.Name | trunc 6) -}}
{{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-name" .Release.Name (lookup "apps/v1" "Deployment" .Release.Namespace $name) -}}
{{- if or (ne $owner .Release.Name) (lookup "apps/v1" "Deployment" .Release.Namespace $hashed) -}}{{- $name = $hashed -}}{{- end -}}
{{- end -}}
{{- .Values.fullnameOverride | default $name -}}
{{- end }}

{{- define "ipcontroller.selector" -}}
{{- /* Each further line has its own name, because the selector of the main line cannot change, and must not match its pods. */ -}}
app.kubernetes.io/name: spokedns-ipcontroller{{ if .Path }}-{{ .Line }}{{ end }}
app.kubernetes.io/instance: {{ .Release.Name | toYaml }}
{{- end }}

{{- define "ipcontroller.labels" -}}
{{ include "ipcontroller.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/part-of: spokedns
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "ipcontroller.serviceAccountName" -}}
{{- .Values.serviceAccount.name | default (include "ipcontroller.fullname" .) -}}
{{- end }}

{{- define "ipcontroller.image" -}}
{{- $registry := .Values.global.spokednsRegistry | default "" | trimSuffix "/" -}}
{{- $repository := .Values.image.repository | default (and $registry (print $registry "/ipcontroller")) | required "global.spokednsRegistry: must be the registry to which you have pushed the images, such as registry.example.org/spokedns, unless you set image.repository" -}}
{{- if .Values.image.digest -}}
{{- printf "%s@%s" $repository .Values.image.digest -}}
{{- else -}}
{{- printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) -}}
{{- end -}}
{{- end }}

{{- /* Namespaces of Services whose status is the address, with the Services' names, as NAMESPACE/NAME. */ -}}
{{- define "ipcontroller.services" -}}
{{- $services := list -}}
{{- if eq .Values.ipv4.mode "service" -}}
{{- $services = append $services (required (print (.Path | default "") "ipv4.service: must be NAMESPACE/NAME in mode service") .Values.ipv4.service) -}}
{{- end -}}
{{- if eq .Values.ipv6.mode "service" -}}
{{- $services = append $services (required (print (.Path | default "") "ipv6.service: must be NAMESPACE/NAME in mode service") .Values.ipv6.service) -}}
{{- end -}}
{{- $services | uniq | join "," -}}
{{- end }}

{{- /* The note that tells how to see whether the services accept the calls. */ -}}
{{- define "ipcontroller.urlsNote" -}}
{{- if .Values.updateURLs }}

The update URLs are called as soon as the address is known. These Events show whether the services have accepted it:

  kubectl -n {{ .Release.Namespace }} events --for configmap/{{ .Values.configMap }}
{{- end }}
{{- end }}
