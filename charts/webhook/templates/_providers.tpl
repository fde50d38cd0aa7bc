{{- /* Removes the providers that a later values file has set to null. */ -}}
{{- define "webhook.omitReplacedProviders" -}}
{{- $providers := dict -}}
{{- range $name, $provider := .Values.providers -}}
{{- if kindIs "map" $provider -}}{{- $_ := set $providers $name (deepCopy $provider) -}}{{- end -}}
{{- end -}}
{{- $_ := set .Values "providers" $providers -}}
{{- end }}

{{- /* Gives external-dns's provider for Pi-hole a free port, at which the webhook's image serves it. That needs the API of Pi-hole 6, which
external-dns did not use by default before v0.22. */ -}}
{{- define "webhook.movePihole" -}}
{{- $pihole := get .Values.providers "pihole" -}}
{{- $used := list -}}
{{- range omit .Values.providers "pihole" -}}{{- $used = append $used (.port | default 8888 | int) -}}{{- end -}}
{{- if and (kindIs "map" $pihole) (not $pihole.image) -}}
{{- $api := regexFind `(?i)pihole.api.version(=|","value":")[56]` (toJson $pihole) | trunc -1 -}}
{{- $release := include "webhook.externalDNSRelease" . -}}
{{- if has 8888 $used -}}
{{- if eq $api "5" -}}
{{- fail "providers.pihole: API version 5: must be 6 beside another provider; upgrade Pi-hole, or install it in a second release" -}}
{{- end -}}
{{- $port := 8886 -}}
{{- range $used -}}{{- if has $port $used -}}{{- $port = sub $port 1 | int -}}{{- end -}}{{- end -}}
{{- $_ := set $pihole "port" $port -}}
{{- else if or (eq $api "6") (and (not $api) $release (semverCompare ">=0.22.0" $release)) -}}
{{- $_ := set $pihole "port" 8888 -}}
{{- end -}}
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
