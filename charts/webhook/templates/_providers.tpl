{{- /* Removes the providers that a later values file has set to null. */ -}}
{{- define "webhook.omitReplacedProviders" -}}
{{- $providers := dict -}}
{{- range $name, $provider := .Values.providers -}}
{{- if kindIs "map" $provider -}}{{- $_ := set $providers $name (deepCopy $provider) -}}{{- end -}}
{{- end -}}
{{- $_ := set .Values "providers" $providers -}}
{{- end }}

{{- /* Gives external-dns's provider for Pi-hole a free port, if another provider has the only one at which external-dns can serve it. */ -}}
{{- define "webhook.movePihole" -}}
{{- $pihole := get .Values.providers "pihole" -}}
{{- $used := list -}}
{{- range omit .Values.providers "pihole" -}}{{- $used = append $used (.port | default 8888 | int) -}}{{- end -}}
{{- if and (kindIs "map" $pihole) (not $pihole.image) (has 8888 $used) -}}
{{- if regexMatch `(?i)pihole.api.version(=|","value":")5` (toJson $pihole) -}}
{{- fail "providers.pihole: API version 5: must be 6 beside another provider; upgrade Pi-hole, or install it in a second release" -}}
{{- end -}}
{{- $port := 8886 -}}
{{- range $used -}}{{- if has $port $used -}}{{- $port = sub $port 1 | int -}}{{- end -}}{{- end -}}
{{- $_ := set $pihole "port" $port -}}
{{- end -}}
{{- end }}

{{- /* The record types of an image that is known to store no TXT records, or nothing. Other images for the same services do store them. */ -}}
{{- define "webhook.typesOfImage" -}}
{{- range $image, $types := dict
  "crutonjohn/external-dns-opnsense-webhook" "A"
  "renanqts/external-dns-openwrt-webhook" "A CNAME" -}}
{{- if regexMatch (printf "(^|/)%s($|[:@])" $image) $ -}}{{- $types -}}{{- end -}}
{{- end -}}
{{- end }}
