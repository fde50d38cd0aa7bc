{{- /* Moves the top-level values into the view default, and prints "true" if there are any. The program derives the rules from them. */ -}}
{{- define "webhook.addDefaultView" -}}
{{- $views := .Values.config.views | default dict -}}
{{- $others := ternary $views dict (kindIs "map" $views) | default dict -}}
{{- $others = or (kindIs "slice" $views) (omit $others "default" | values | compact) -}}
{{- $excludes := ne (toJson .Values.excludeIngressClasses) `["nginx-internal"]` -}}
{{- $given := dict "backend" .Values.backend "customIP" .Values.customIP "hosts" .Values.hosts "publish" (kindIs "slice" .Values.publish)
  "ttl" (ne (toString .Values.ttl) "5m") -}}
{{- if or (values $given | compact) (and (or .Values.zones $excludes) (not $others)) -}}
{{- if kindIs "slice" $views -}}
{{- fail "config.views: must be a map by name, such as {internal: {backend: …}}, beside the top-level values of the view default" -}}
{{- end -}}
{{- $more := $views.default | default dict -}}
{{- range $name, $value := $more -}}
{{- if or (has $name (list "zones" "backend")) (get $given $name) -}}
{{- fail (printf "config.views.default.%s: must not be combined with the top-level values; set only the value %[1]s" $name) -}}
{{- end -}}
{{- end -}}
{{- if not .Values.zones -}}
{{- fail "zones: must be the zones to publish into, such as [example.org]" -}}
{{- else if not .Values.backend -}}
{{- fail "backend: must be a DNS service with its settings, such as {route53: {}} (docs/backends.md), or {coredns: {}} for a name server in the pod" -}}
{{- end -}}
{{- $kinds := list "azuredns" "chain" "clouddns" "cloudflare" "coredns" "etcd" "file" "gandi" "memory" "rfc2136" "route53" -}}
{{- $_ := set .Values "backend" (deepCopy .Values.backend) -}}
{{- include "webhook.omitReplacedBackend" .Values -}}
{{- if gt (len .Values.backend) 1 -}}
{{- fail (printf "backend: %s: must be one DNS service; to replace that of an earlier values file, set it to null" (keys .Values.backend | sortAlpha | join ", ")) -}}
{{- end -}}
{{- range keys .Values.backend -}}
{{- if not (has . $kinds) -}}
{{- fail (printf "backend: %q: must be one of '%s'. For another DNS service, use {chain: {provider: NAME}} with a provider of external-dns (docs/backends/services.md)" . (join "', '" $kinds)) -}}
{{- end -}}
{{- end -}}
{{- $ttl := ternary (printf "%d" (int .Values.ttl)) (toString .Values.ttl) (not (kindIs "string" .Values.ttl)) -}}
{{- $view := dict "zones" .Values.zones "backend" (deepCopy .Values.backend) "ttl" (regexReplaceAll "^[0-9]+$" $ttl "${0}s") -}}
{{- range list "customIP" "hosts" "publish" -}}{{- if get $given . -}}{{- $_ := set $view . (get $.Values .) -}}{{- end -}}{{- end -}}
{{- if hasKey .Values.backend "coredns" -}}
{{- range omit $views "default" -}}{{- if kindIs "map" . -}}{{- $_ := set . "generatedNames" (dig "generatedNames" false .) -}}{{- end -}}{{- end -}}
{{- include "webhook.addOwnNames" (dict "root" . "view" $view) -}}
{{- end -}}
{{- range $name, $value := $more -}}{{- $_ := set $view $name $value -}}{{- end -}}
{{- $_ := set .Values.config "views" (set $views "default" $view) -}}
true
{{- end -}}
{{- end }}

{{- /* Gives a view the top-level zones and excluded classes, unless it has its own. */ -}}
{{- define "webhook.inherit" -}}
{{- $backend := ternary .view.backend dict (kindIs "map" .view.backend) -}}
{{- $discovers := or (hasKey .view "zonesFrom") (and (hasKey .view "domainFilter") (pick $backend "azuredns" "clouddns" "route53")) -}}
{{- if and .root.Values.zones (not .view.zones) (not $discovers) -}}{{- $_ := set .view "zones" .root.Values.zones -}}{{- end -}}
{{- if and .view.customIP (not (hasKey .view "excludeIngressClasses")) -}}
{{- $_ := set .view "excludeIngressClasses" (.root.Values.excludeIngressClasses | default list) -}}
{{- end -}}
{{- end }}

{{- /* Refuses the values of a view with which the program would start, but not publish what was meant. */ -}}
{{- define "webhook.checkView" -}}
{{- $addresses := join "," .view.customIP | nospace | splitList "," | compact -}}
{{- $isName := or (include "webhook.isWAN" .view) (hasKey (.root.Values.config.targets | default dict) (join "," $addresses)) -}}
{{- range $addresses -}}
{{- $isHostName := regexMatch `^([-\pL0-9_]+\.)+\pL[-\pL0-9]*\.?$` . | and (not (regexMatch `^([0-9]+\.){3}[^.]*\.?$` .)) -}}
{{- if not (or $isName $isHostName (include "webhook.isAddress" .)) -}}
{{- fail (printf "%scustomIP: %q: must be an IP address, a host name, or wan, or name one of config.targets" $.at .) -}}
{{- end -}}
{{- end -}}
{{- if and .view.hosts (not $addresses) -}}
{{- fail (printf "%scustomIP: must be the address of the hosts %s, or wan" .at (join ", " .view.hosts)) -}}
{{- else if not (kindIs "slice" (.view.rules | default list)) -}}
{{- fail (printf "%s.rules: %s: must be a list of rules (docs/policy.md)" .path (toJson .view.rules)) -}}
{{- end -}}
{{- range $i, $rule := .view.rules -}}
{{- if not (kindIs "map" $rule) -}}
{{- fail (printf "%s.rules[%d]: %s: must be a rule, such as {action: drop}" $.path $i (toJson $rule)) -}}
{{- end -}}
{{- range $.view.hosts -}}
{{- if and (kindIs "map" $rule.match) (eq (len $rule.match) 1) (contains (toJson .) (toJson $rule.match.hosts)) (not (hasPrefix "*" .)) -}}
{{- fail (printf "%s.rules[%d].match.hosts: %q: must not be in the value hosts, too, to which no other rule applies; remove it there, and give a rewrite evenWithoutObject: true" $.path $i .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $host := .view.hosts -}}
{{- $isInZone := or (not $.view.zones) (hasKey $.view "zonesFrom") -}}
{{- range $.view.zones -}}
{{- $isInZone = or $isInZone (hasSuffix (print "." . | lower | trimSuffix ".") (print "." $host | lower | trimSuffix ".")) -}}
{{- end -}}
{{- if not $isInZone -}}
{{- fail (printf "%shosts: %q: must be a complete name in one of the zones, such as home.%s" $.at $host (first $.view.zones)) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* "true" if a view publishes the site's address. */ -}}
{{- define "webhook.isWAN" -}}{{- if eq (join "," .customIP | nospace | lower) "wan" -}}true{{- end -}}{{- end }}

{{- /* The targets for which the pod may need permissions or ports, as JSON: config.targets, with those of customIP. */ -}}
{{- define "webhook.targets" -}}
{{- $implied := dict -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- $name := print "custom-ip-" .name | trimSuffix "-default" -}}
{{- if include "webhook.isWAN" . -}}
{{- $_ := set $implied $name (dict "wanIP" (dict "detect" dict)) -}}
{{- else if .customIP -}}
{{- $_ := set $implied $name (dict "static" (join "," .customIP | nospace | splitList "," | compact)) -}}
{{- end -}}
{{- end -}}
{{- mergeOverwrite $implied (deepCopy (.Values.config.targets | default dict)) | toJson -}}
{{- end }}

{{- /* Adds the names that a cluster's own name server answers: those of its routes, and NAME.NAMESPACE of its load balancers. Values of
externalDNS that differ from their defaults are kept. */ -}}
{{- define "webhook.addOwnNames" -}}
{{- $given := .root.Values.externalDNS -}}
{{- $added := dict -}}
{{- if eq (toJson $given.sources) `["ingress","service"]` -}}
{{- $sources := $given.sources -}}
{{- range list "HTTPRoute" "GRPCRoute" "TLSRoute" -}}
{{- if $.root.Capabilities.APIVersions.Has (print "gateway.networking.k8s.io/v1/" .) -}}
{{- $sources = append $sources (print "gateway-" (lower .)) -}}
{{- end -}}
{{- end -}}
{{- $_ := set $added "sources" $sources -}}
{{- end -}}
{{- if not $given.serviceTypes -}}
{{- $_ := set $added "serviceTypes" (list "LoadBalancer") -}}
{{- end -}}
{{- if not $given.fqdnTemplate -}}
{{- $names := list -}}
{{- range .root.Values.zones -}}
{{- if not (include "webhook.isReverseZone" .) -}}
{{- $names = append $names (print "{{.Name}}.{{.Namespace}}." (lower . | trimSuffix ".")) -}}
{{- end -}}
{{- end -}}
{{- /* In external-dns v0.20, .Kind is empty. */ -}}
{{- $isLoadBalancer := `and (eq (printf "%T" .) "*v1.Service") (eq .Spec.Type "LoadBalancer")` -}}
{{- $_ := set $added "fqdnTemplate" (printf `{{if %s}}%s{{end}}` $isLoadBalancer (join "," $names)) -}}
{{- $_ := set $added "extraArgs" (append $given.extraArgs "--combine-fqdn-annotation" | uniq) -}}
{{- end -}}
{{- $_ := mergeOverwrite $given $added -}}
{{- $_ := set .view "prefer" (list "ingress" "httproute" "grpcroute" "tlsroute" "service") -}}
{{- end }}
