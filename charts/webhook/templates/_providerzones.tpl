{{- /* Limits external-dns's provider to the zones of its views, because it otherwise reads and can change all zones of the account.
A filter in the values is kept. Other images have no common setting for a filter. */ -}}
{{- define "webhook.limitProviders" -}}
{{- $providers := deepCopy (.Values.providers | default dict) -}}
{{- range $name, $provider := $providers -}}
{{- $zones := list -}}
{{- $isComplete := true -}}
{{- range $view := include "webhook.views" $ | fromJsonArray -}}
{{- with (.backend).chain -}}
{{- if or (eq (toString .provider) $name) (regexMatch "//(localhost|127.0.0.1):8888" (toString .url)) -}}
{{- $zones = concat $zones ($view.zones | default list) -}}
{{- $isComplete = and $isComplete (not (hasKey $view "zonesFrom")) (not (hasKey $view "domainFilter")) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $hasFilter := toJson $provider | regexMatch "(?i)domain.filter|regex.domain" -}}
{{- if and $zones $isComplete (not $provider.image) (not $hasFilter) -}}
{{- $_ := set $provider "args" (concat ($provider.args | default list) (include "webhook.domainFilters" $zones | fromJsonArray)) -}}
{{- end -}}
{{- end -}}
{{- $_ := set .Values "providers" $providers -}}
{{- end }}

{{- /* A provider's flags for a list of zones, as a JSON list. Each zone can be a subdomain in a zone of the service. */ -}}
{{- define "webhook.domainFilters" -}}
{{- $args := list -}}
{{- range . -}}
{{- $labels := toString . | lower | trimSuffix "." | splitList "." -}}
{{- range until (max 1 (sub (len $labels) 1) | int) -}}
{{- $args = append $args (print "--domain-filter=" (slice $labels . | join ".")) -}}
{{- end -}}
{{- end -}}
{{- uniq $args | toJson -}}
{{- end }}
