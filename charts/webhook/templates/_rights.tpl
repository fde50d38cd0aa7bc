{{- /* "true" if one of the sources is among those named: include "webhook.any" (list . "ingress" "service"). */ -}}
{{- define "webhook.any" -}}
{{- $sources := (first .).Values.externalDNS.sources -}}
{{- range rest . -}}
{{- if has . $sources -}}true{{- end -}}
{{- end -}}
{{- end }}

{{- /* The entries of files/sources.yaml for the configured sources, as JSON. */ -}}
{{- define "webhook.sources" -}}
{{- $table := .Files.Get "files/sources.yaml" | fromYaml -}}
{{- $sources := list -}}
{{- range .Values.externalDNS.sources -}}
{{- with get $table . -}}{{- $sources = append $sources . -}}{{- end -}}
{{- end -}}
{{- toJson $sources -}}
{{- end }}

{{- /* The rules to read a list of resources, each written as plural.group. */ -}}
{{- define "webhook.readRules" -}}
{{- range uniq . }}
{{- $parts := splitList "." . }}
- {apiGroups: [{{ rest $parts | join "." | default `""` }}], resources: [{{ first $parts }}], verbs: [get, list, watch]}
{{- end }}
{{- end }}

{{- /* "true" if external-dns may publish Services of one of these types: include "webhook.anyServiceType" (list . "NodePort"). */ -}}
{{- define "webhook.anyServiceType" -}}
{{- $root := first . -}}
{{- $types := $root.Values.externalDNS.serviceTypes -}}
{{- $hasMore := contains "--service-type-filter" (join " " $root.Values.externalDNS.extraArgs) -}}
{{- if has "service" $root.Values.externalDNS.sources -}}
{{- range rest . -}}
{{- if or (empty $types) $hasMore (has . $types) -}}true{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* What external-dns reads, source by source. */ -}}
{{- define "webhook.externalDNSRules" -}}
{{- $read := list -}}
{{- range include "webhook.sources" . | fromJsonArray -}}
{{- $read = concat $read .resources (.forExternalDNS | default list) -}}
{{- end -}}
{{- if include "webhook.anyServiceType" (list . "ClusterIP" "NodePort") -}}
{{- $read = concat $read (list "endpointslices.discovery.k8s.io" "pods") -}}
{{- end -}}
{{- if include "webhook.anyServiceType" (list . "NodePort") -}}{{- $read = append $read "nodes" -}}{{- end -}}
{{- if .Values.drain -}}{{- $read = append $read "ingresses.networking.k8s.io" -}}{{- end -}}
{{- if and .Values.externalDNS.gateway.listenerSets (has "gateways.gateway.networking.k8s.io" $read) -}}
{{- $read = append $read "listenersets.gateway.networking.k8s.io" -}}
{{- end -}}
{{- include "webhook.readRules" $read }}
{{- if has "crd" .Values.externalDNS.sources }}
- {apiGroups: [externaldns.k8s.io], resources: [dnsendpoints/status], verbs: [update]}
{{- end }}
{{- if has "ambassador-host" .Values.externalDNS.sources }}
- {apiGroups: [""], resources: [services], verbs: [get]}
{{- end }}
{{- if .Values.externalDNS.eventsEmit }}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch]}
{{- end }}
{{- with .Values.rbac.extraRules }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- /* The webhook's section kubernetes, as JSON: the kinds of the sources, which webhook.rules allows it to read, and the prefix of
annotations if it is not one of external-dns's defaults. */ -}}
{{- define "webhook.kubernetes" -}}
{{- $told := dict "kinds" list -}}
{{- range include "webhook.sources" . | fromJsonArray -}}
{{- if ne .support "unread" -}}
{{- /* The user's own roles may lack the optional kinds. */ -}}
{{- $key := ternary "optionalKinds" "kinds" (and (eq .support "optional") (not $.Values.rbac.create)) -}}
{{- $_ := set $told $key (concat (get $told $key | default list) .kinds) -}}
{{- end -}}
{{- end -}}
{{- if not (has .Values.externalDNS.annotationPrefix (list "" "external-dns.alpha.kubernetes.io/" "external-dns.kubernetes.io/")) -}}
{{- $_ := set $told "annotationPrefix" .Values.externalDNS.annotationPrefix -}}
{{- end -}}
{{- toJson $told -}}
{{- end }}

{{- /* "true" if a rule publishes objects that have no address. */ -}}
{{- define "webhook.includesWithoutAddress" -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- if and .customIP .publish -}}true{{- end -}}
{{- range .rules -}}
{{- if .evenWithoutAddress -}}true{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* "true" if the values have all filters of external-dns. Rules with evenWithoutAddress require that. */ -}}
{{- define "webhook.knowsFilters" -}}
{{- $required := include "webhook.includesWithoutAddress" . -}}
{{- $known := or $required (not .Values.companionOnly) -}}
{{- range .Values.externalDNS.extraArgs -}}
{{- if regexMatch "^--(source|namespace|ingress-class|(label|annotation|service-type)-filter|gateway-(name|namespace|label-filter|listener-sets))(=|$)" . -}}
{{- if $required -}}
{{- fail (printf "externalDNS.extraArgs: %q: must be set by its own value below externalDNS, so that it also applies to objects without an address" .) -}}
{{- end -}}
{{- $known = false -}}
{{- end -}}
{{- end -}}
{{- if $known -}}true{{- end -}}
{{- end }}

{{- /* The webhook's section externalDNSFilters, as JSON. */ -}}
{{- define "webhook.filters" -}}
{{- $filters := dict -}}
{{- range $name, $value := dict "sources" .Values.externalDNS.sources
  "labelFilter" .Values.externalDNS.labelFilter "annotationFilter" .Values.externalDNS.annotationFilter
  "ingressClasses" .Values.externalDNS.ingressClasses "serviceTypes" .Values.externalDNS.serviceTypes
  "gatewayName" .Values.externalDNS.gateway.name "gatewayNamespace" .Values.externalDNS.gateway.namespace
  "gatewayLabelFilter" .Values.externalDNS.gateway.labelFilter "listenerSets" .Values.externalDNS.gateway.listenerSets -}}
{{- if $value -}}{{- $_ := set $filters $name $value -}}{{- end -}}
{{- end -}}
{{- $prefix := ternary .Values.externalDNS.annotationPrefix (include "webhook.onlyPrefix" .) (not (empty .Values.companionOnly)) -}}
{{- if has $prefix (list "external-dns.kubernetes.io/" "external-dns.alpha.kubernetes.io/") -}}
{{- $_ := set $filters "annotationPrefixes" (list $prefix) -}}
{{- end -}}
{{- if has "--enable-legacy-annotation-prefix" .Values.externalDNS.extraArgs -}}{{- $_ := unset $filters "annotationPrefixes" -}}{{- end -}}
{{- toJson $filters -}}
{{- end }}

{{- /* "true" if a view gets zones from DNSZones. */ -}}
{{- define "webhook.findsZones" -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- if kindIs "map" .zonesFrom -}}true{{- end -}}
{{- end -}}
{{- end }}

{{- /* "true" if a grant depends on labels of namespaces. */ -}}
{{- define "webhook.readsNamespaces" -}}
{{- range ((.Values.config).names).allow -}}
{{- if .namespaceLabels -}}true{{- end -}}
{{- end -}}
{{- end }}

{{- /* "true" if a rule depends on ready endpoints. */ -}}
{{- define "webhook.readies" -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- range .rules -}}
{{- if .ready -}}true{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* What the webhook reads (docs/kubernetes.md): the kinds of the sources, and the objects with their class and address. */ -}}
{{- define "webhook.rules" -}}
{{- $read := list -}}
{{- range include "webhook.sources" . | fromJsonArray -}}
{{- if ne .support "unread" -}}{{- $read = concat $read .resources (.forWebhook | default list) -}}{{- end -}}
{{- end -}}
{{- if include "webhook.readsNamespaces" . -}}{{- $read = append $read "namespaces" -}}{{- end -}}
{{- if include "webhook.readies" . -}}{{- $read = append $read "endpointslices.discovery.k8s.io" -}}{{- end -}}
{{- if include "webhook.findsZones" . -}}{{- $read = append $read "dnszones.dns.spokedns.io" -}}{{- end -}}
{{- include "webhook.readRules" $read }}
{{- if $read }}
- {apiGroups: [""], resources: [events], verbs: [create]}
{{- end }}
{{- /* Even with heartbeat: false, the webhook needs the identity to remove its heartbeats. */}}
{{- if eq .Values.externalDNS.registry "txt" }}
# The identity of the cluster, for heartbeats.
- {apiGroups: [""], resources: [namespaces], resourceNames: [kube-system], verbs: [get]}
{{- end }}
{{- end }}
