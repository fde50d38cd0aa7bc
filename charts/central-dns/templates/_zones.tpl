{{- define "central.reverse" -}}
{{- if or (eq . "in-addr.arpa") (hasSuffix ".in-addr.arpa" .) (eq . "ip6.arpa") (hasSuffix ".ip6.arpa" .) -}}true{{- end -}}
{{- end }}

{{- /* All zones under "all": base domains, shared zones and clusters' zones. Base domains without reverse zones under "forward". As JSON. */ -}}
{{- define "central.zones" -}}
{{- $forward := list -}}
{{- range .Values.landscape.zones -}}
{{- if not (include "central.reverse" .) -}}{{- $forward = append $forward . -}}{{- end -}}
{{- end -}}
{{- $zones := concat .Values.landscape.zones (.Values.landscape.sharedZones | default list) -}}
{{- range $cluster := .Values.landscape.clusters -}}
{{- if $cluster.zones -}}
{{- $zones = concat $zones $cluster.zones -}}
{{- else -}}
{{- range $forward -}}{{- $zones = append $zones (printf "%s.%s" $cluster.name .) -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- dict "all" ($zones | uniq) "forward" $forward | toJson -}}
{{- end }}

{{- /* The names below the base domains that have several zones below them, as a sorted JSON list. */ -}}
{{- define "central.commonParents" -}}
{{- $seen := dict -}}
{{- $parents := dict -}}
{{- range $name := (include "central.zones" . | fromJson).all -}}
{{- range splitList "." $name -}}
{{- $name = trimPrefix (print . ".") $name -}}
{{- range $base := $.Values.landscape.zones -}}
{{- if hasSuffix (print "." $base) $name -}}
{{- if hasKey $seen $name -}}{{- $_ := set $parents $name true -}}{{- end -}}
{{- $_ := set $seen $name true -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- keys $parents | sortAlpha | toJson -}}
{{- end }}
