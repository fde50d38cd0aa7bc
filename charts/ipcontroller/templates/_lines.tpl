{{- /* Renders a template for the main line and for each entry of lines. The arguments are the chart's context and the template's name. A line
gets a context with its own values, in which Line is its name. Line is empty if the site has only one. */ -}}
{{- define "ipcontroller.forEachLine" -}}
{{- $ := first . -}}
{{- $template := last . -}}
{{- $shared := dict "Release" $.Release "Chart" $.Chart "Files" $.Files "Template" $.Template "Capabilities" $.Capabilities -}}
{{- $lines := $.Values.lines | default dict -}}
{{- include $template (merge (dict "Values" $.Values "Line" (ternary "" "main" (empty $lines))) $shared) -}}
{{- $port := $.Values.port | default 8080 | int -}}
{{- $hostPorts := ternary (list $port) list $.Values.hostNetwork -}}
{{- range $i, $name := keys $lines | sortAlpha -}}
{{- if or (has $name (list "main" "urls")) (not (regexMatch "^[a-z0-9]([-a-z0-9]{0,10}[a-z0-9])?$" $name)) -}}
{{- fail (printf "lines: %s: must be a name of up to 12 lower-case letters, digits and dashes, other than main and urls" $name) -}}
{{- end -}}
{{- $own := get $lines $name | default dict | deepCopy -}}
{{- $values := deepCopy (omit $.Values "lines") -}}
{{- /* What describes the main line must not pass to another one. */ -}}
{{- $defaults := dict "need" 3 "router" "" "names" list "updateURLs" list "port" (add $port $i 1) -}}
{{- $_ := set $defaults "configMap" (printf "%s-%s" $.Values.configMap $name) -}}
{{- $_ = set $defaults "lease" (printf "%s-%s" $.Values.lease $name) -}}
{{- $_ = set $defaults "fullnameOverride" (printf "%s-%s" (include "ipcontroller.fullname" $) $name) -}}
{{- $_ = set $defaults "serviceAccount" (dict "name" (include "ipcontroller.serviceAccountName" $)) -}}
{{- $_ = set $defaults "service" (dict "enabled" $.Values.service.enabled "type" "ClusterIP" "port" $.Values.service.port) -}}
{{- $_ = set $own "ipv4" (merge ($own.ipv4 | default dict) (dict "mode" "echo")) -}}
{{- $_ = set $own "ipv6" (merge ($own.ipv6 | default dict) (dict "mode" "off" "prefixBits" 64)) -}}
{{- range list $defaults $own -}}
{{- range $key, $value := . }}{{ $_ = set $values $key $value }}{{ end -}}
{{- end -}}
{{- if $values.hostNetwork -}}
{{- if has (int $values.port) $hostPorts -}}
{{- fail (printf "lines.%s.port: %d: must differ from the ports of the other lines, because of hostNetwork" $name (int $values.port)) -}}
{{- end -}}
{{- $hostPorts = append $hostPorts (int $values.port) -}}
{{- end -}}
{{- with include $template (merge (dict "Values" $values "Line" $name "Path" (printf "lines.%s." $name)) $shared) }}
---
{{- . -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* The entry of alerts.yaml for a line without an address. It is only a warning, because another line may serve the names. If none does,
the webhook's alerts say so. The arguments are the line's name and the selector of its series. */ -}}
{{- define "ipcontroller.lineAlert" -}}
{{- $of := last . -}}
- alert: SpokednsWANAddressUnknown
  expr: 'max by (family) (spokedns_wan_ip_known{ {{- $of -}} }) == 0 or max by (family) (spokedns_wan_ip_line_down{ {{- $of -}} }) > 0'
  for: 2m
  severity: warning
  summary: 'Line {{ first . }} is down, or its address ({{ "{{ $labels.family }}" }}) is unknown.'
{{- end }}
