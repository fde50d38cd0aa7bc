{{- /* Adds the view of the short form to the values, and prints the values that say the same without it. The program's flags --zone,
--backend and --custom-ip create the same view. config.views.default can add settings and rules to it. */ -}}
{{- define "webhook.expandShortForm" -}}
{{- $given := dict "zones" .Values.zones "backend" .Values.backend "customIP" .Values.customIP "hosts" .Values.hosts
  "ttl" (ne (toString .Values.ttl) "5m") "excludeIngressClasses" (ne (toJson .Values.excludeIngressClasses) `["nginx-internal"]`) -}}
{{- $names := list -}}
{{- range $name, $value := $given -}}{{- if $value -}}{{- $names = append $names $name -}}{{- end -}}{{- end -}}
{{- if $names -}}
{{- $views := .Values.config.views | default dict -}}
{{- if or (not (kindIs "map" $views)) (omit $views "default" | values | compact) -}}
{{- fail (printf "config.views: must not be combined with the short form (%s), which stands for the view default; put further rules and settings into config.views.default, or remove one of the two forms (docs/policy.md#the-short-form)" (join ", " $names)) -}}
{{- end -}}
{{- $more := $views.default | default dict -}}
{{- range pick $more "zones" "backend" | keys | sortAlpha -}}
{{- fail (printf "config.views.default.%s: must not be combined with the short form (%s); set the value %[1]s instead, or remove the short form" . (join ", " $names)) -}}
{{- end -}}
{{- if and (hasKey $more "ttl") $given.ttl -}}
{{- fail (printf "config.views.default.ttl: %v: must not be combined with the value ttl; remove one of them" $more.ttl) -}}
{{- else if not .Values.zones -}}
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
{{- $view := dict "zones" .Values.zones "backend" (deepCopy .Values.backend) -}}
{{- $ttl := ternary (printf "%d" (int .Values.ttl)) (toString .Values.ttl) (not (kindIs "string" .Values.ttl)) -}}
{{- $_ := set $view "ttl" (regexReplaceAll "^[0-9]+$" $ttl "${0}s") -}}
{{- $long := dict "config" (dict "views" (dict "default" $view)) -}}
{{- include "webhook.addCustomIP" (dict "root" . "config" $long.config) -}}
{{- include "webhook.addRules" (dict "root" . "config" $long.config "own" $more.rules) -}}
{{- if hasKey .Values.backend "coredns" -}}
{{- include "webhook.addOwnNames" (dict "root" . "long" $long) -}}
{{- end -}}
{{- range $name, $value := omit $more "rules" -}}{{- $_ := set $view $name $value -}}{{- end -}}
{{- $_ := set .Values "config" (mergeOverwrite (deepCopy $long.config) (omit .Values.config "views")) -}}
{{- $_ := set .Values "externalDNS" (mergeOverwrite .Values.externalDNS ($long.externalDNS | default dict)) -}}
{{- $_ := set $long "config" .Values.config -}}
{{- toYaml (ternary $long (dict "webhook" $long) .Chart.IsRoot) -}}
{{- end -}}
{{- end }}

{{- /* Adds the target of customIP. */ -}}
{{- define "webhook.addCustomIP" -}}
{{- $values := .root.Values -}}
{{- $addresses := join "," .root.Values.customIP | nospace | splitList "," | compact -}}
{{- if $addresses -}}
{{- $isWAN := eq (join "," $addresses | lower) "wan" -}}
{{- range $addresses -}}
{{- /* The program would publish a mistyped address as a host name, or hold all names. */ -}}
{{- $isHostName := regexMatch `^([-\pL0-9_]+\.)+\pL[-\pL0-9]*\.?$` . | and (not (regexMatch `^([0-9]+\.){3}[^.]*\.?$` .)) -}}
{{- if not (or $isWAN $isHostName (include "webhook.isAddress" .)) -}}
{{- fail (printf "customIP: %q: must be an IP address, a host name, or wan" .) -}}
{{- end -}}
{{- end -}}
{{- $_ := set .config "targets" (dict "custom-ip" (ternary (dict "wanIP" (dict "families" (list "ipv4") "detect" dict)) (dict "static" $addresses) $isWAN)) -}}
{{- range $host := $values.hosts -}}
{{- $isInZone := false -}}
{{- range $values.zones -}}
{{- $isInZone = or $isInZone (hasSuffix (print "." . | lower | trimSuffix ".") (print "." $host | lower | trimSuffix ".")) -}}
{{- end -}}
{{- if not $isInZone -}}
{{- fail (printf "hosts: %q: must be a complete name in one of the zones, such as home.%s" $host (first $values.zones)) -}}
{{- end -}}
{{- end -}}
{{- else if $values.hosts -}}
{{- fail (printf "customIP: must be the address of the hosts %s, or wan" (join ", " $values.hosts)) -}}
{{- end -}}
{{- end }}

{{- /* Adds the user's rules (.own), and then those of customIP. A last rule without a match replaces the one for all other names. The
excluded classes and internal Services are exceptions to its rewrite, so they get no rule if it has another action. */ -}}
{{- define "webhook.addRules" -}}
{{- $values := .root.Values -}}
{{- $rules := .own | default list -}}
{{- if not (kindIs "slice" $rules) -}}
{{- fail (printf "config.views.default.rules: %s: must be a list of rules (docs/policy.md)" (toJson $rules)) -}}
{{- end -}}
{{- if .config.targets -}}
{{- $rewrite := dict "action" "rewrite" "target" "custom-ip" "keepAliases" true -}}
{{- range $i, $rule := $rules -}}
{{- if not (kindIs "map" $rule) -}}
{{- fail (printf "config.views.default.rules[%d]: %s: must be a rule, such as {action: drop}" $i (toJson $rule)) -}}
{{- else if and (eq (toString $rule.action) "rewrite") (not $rule.target) -}}
{{- range $name, $value := $rewrite -}}{{- $_ := set $rule $name (dig $name $value $rule) -}}{{- end -}}
{{- end -}}
{{- range $values.hosts -}}
{{- if and (kindIs "map" $rule.match) (eq (len $rule.match) 1) (contains (toJson .) (toJson $rule.match.hosts)) (not (hasPrefix "*" .)) -}}
{{- fail (printf "config.views.default.rules[%d].match.hosts: %q: must not be in the value hosts, too, to which no other rule applies; remove it there, and give a rewrite evenWithoutObject: true" $i .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $last := merge (dict "name" "everything") $rewrite -}}
{{- if and $rules (not (last $rules).match) -}}
{{- $last = last $rules -}}
{{- $rules = initial $rules -}}
{{- end -}}
{{- if and $values.excludeIngressClasses (eq (toString $last.action) "rewrite") -}}
{{- $rules = append $rules (dict "name" "own-address" "match" (dict "ingressClasses" $values.excludeIngressClasses) "action" "keep") -}}
{{- end -}}
{{- with $values.hosts -}}
{{- $rules = append $rules (dict "name" "hosts" "match" (dict "hosts" .) "action" "rewrite" "target" "custom-ip" "evenWithoutObject" true) -}}
{{- end -}}
{{- if eq (toString $last.action) "rewrite" -}}
{{- $rules = append $rules (dict "name" "internal" "match" (dict "internal" true) "action" "drop") -}}
{{- end -}}
{{- $rules = append $rules $last -}}
{{- end -}}
{{- if $rules -}}{{- $_ := set .config.views.default "rules" $rules -}}{{- end -}}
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
{{- $_ := set .long "externalDNS" $added -}}
{{- $_ := set .long.config.views.default "prefer" (list "ingress" "httproute" "grpcroute" "tlsroute" "service") -}}
{{- end }}
