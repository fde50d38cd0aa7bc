{{- /* Sets config.dryRun if a flag or a variable of any program asks for a dry run. external-dns does not pass its own on to a webhook, and
that of a provider would let the other views write. */ -}}
{{- define "webhook.expandDryRun" -}}
{{- $dns := .Values.externalDNS -}}
{{- $causes := list -}}
{{- $programs := dict "externalDNS" $dns "webhook" .Values.webhook -}}
{{- range $name, $provider := .Values.providers -}}{{- $_ := set $programs (print "providers." $name) $provider -}}{{- end -}}
{{- $flag := "^--dry[-_]?run(=|$)" -}}
{{- $off := "(?i)^(0|f|false|no|off)$" -}}
{{- range $path, $program := $programs -}}
{{- range $key, $args := pick ($program | default dict) "args" "extraArgs" -}}
{{- range $args -}}
{{- if and (regexMatch $flag (lower .)) (not (regexMatch $off (splitList "=" . | last))) -}}
{{- $causes = append $causes (printf "%s in %s.%s" . $path $key) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range ($program).env -}}
{{- if not (has .name (list "EXTERNAL_DNS_DRY_RUN" "DRY_RUN")) -}}
{{- else if and .valueFrom (eq $path "externalDNS") -}}
{{- fail (printf "externalDNS.env: %s: must have a value instead of valueFrom, because external-dns does not pass a dry run on to the webhook; or set config.dryRun" .name) -}}
{{- else if and .value (not (regexMatch $off (toString .value))) -}}
{{- $causes = append $causes (printf "%s in %s.env" .name $path) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if eq (toString .Values.config.dryRun) "true" -}}{{- $causes = prepend $causes "config.dryRun" -}}{{- end -}}
{{- if $causes -}}{{- $_ := set .Values.config "dryRun" true -}}{{- end -}}
{{- $_ := set . "dryRunCauses" (join " and " $causes) -}}

{{- /* external-dns needs no flag any more, and exits if that has a value. */ -}}
{{- $others := list -}}
{{- range $dns.extraArgs -}}{{- if not (regexMatch $flag (lower .)) -}}{{- $others = append $others . -}}{{- end -}}{{- end -}}
{{- $_ := set $dns "extraArgs" $others -}}
{{- end }}

{{- /* Warns of a dry run, which may have been forgotten. */ -}}
{{- define "webhook.dryRunNote" -}}
{{- with .dryRunCauses }}
WARNING: this is a dry run, so no record is created, changed or deleted in any view. To publish names, remove {{ . }}.
{{- end -}}
{{- end }}
