{{- /* "true" if one of the sources is among those named: include "webhook.any" (list . "ingress" "service"). */ -}}
{{- define "webhook.any" -}}
{{- $sources := (first .).Values.externalDNS.sources -}}
{{- range rest . -}}
{{- if has . $sources -}}true{{- end -}}
{{- end -}}
{{- end }}

{{- define "webhook.gatewaySources" -}}
{{- range .Values.externalDNS.sources -}}
{{- if hasPrefix "gateway-" . -}}true{{- end -}}
{{- end -}}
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
{{- $read := "[get, list, watch]" -}}
{{- if include "webhook.any" (list . "service" "istio-gateway" "istio-virtualservice" "gloo-proxy") }}
- {apiGroups: [""], resources: [services], verbs: {{ $read }}}
{{- end }}
{{- $readsPods := include "webhook.anyServiceType" (list . "ClusterIP" "NodePort") }}
{{- if $readsPods }}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: {{ $read }}}
{{- end }}
{{- if or $readsPods (include "webhook.any" (list . "pod")) }}
- {apiGroups: [""], resources: [pods], verbs: {{ $read }}}
{{- end }}
{{- if or (include "webhook.anyServiceType" (list . "NodePort")) (include "webhook.any" (list . "pod" "node")) }}
- {apiGroups: [""], resources: [nodes], verbs: {{ $read }}}
{{- end }}
{{- if or .Values.drain (include "webhook.any" (list . "ingress" "istio-gateway" "istio-virtualservice" "gloo-proxy")) }}
- {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.gatewaySources" . }}
- {apiGroups: [""], resources: [namespaces], verbs: {{ $read }}}
- apiGroups: [gateway.networking.k8s.io]
  resources:
    - gateways
    {{- if .Values.externalDNS.gateway.listenerSets }}
    - listenersets
    {{- end }}
    {{- range .Values.externalDNS.sources }}
    {{- if hasPrefix "gateway-" . }}
    - {{ trimPrefix "gateway-" . }}s
    {{- end }}
    {{- end }}
  verbs: {{ $read }}
{{- end }}
{{- if include "webhook.any" (list . "crd") }}
- {apiGroups: [externaldns.k8s.io], resources: [dnsendpoints], verbs: {{ $read }}}
- {apiGroups: [externaldns.k8s.io], resources: [dnsendpoints/status], verbs: [update]}
{{- end }}
{{- if include "webhook.any" (list . "istio-gateway" "istio-virtualservice") }}
- {apiGroups: [networking.istio.io], resources: [gateways], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "istio-virtualservice") }}
- {apiGroups: [networking.istio.io], resources: [virtualservices], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "traefik-proxy") }}
- {apiGroups: [traefik.io], resources: [ingressroutes, ingressroutetcps, ingressrouteudps], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "contour-httpproxy") }}
- {apiGroups: [projectcontour.io], resources: [httpproxies], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "openshift-route") }}
- {apiGroups: [route.openshift.io], resources: [routes], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "f5-virtualserver") }}
- {apiGroups: [cis.f5.com], resources: [virtualservers], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "f5-transportserver") }}
- {apiGroups: [cis.f5.com], resources: [transportservers], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "ambassador-host") }}
- {apiGroups: [getambassador.io], resources: [hosts, ingresses], verbs: {{ $read }}}
- {apiGroups: [""], resources: [services], verbs: [get]}
{{- end }}
{{- if include "webhook.any" (list . "kong-tcpingress") }}
- {apiGroups: [configuration.konghq.com], resources: [tcpingresses], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "gloo-proxy") }}
- {apiGroups: [gloo.solo.io, gateway.solo.io], resources: [proxies, virtualservices, gateways], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "skipper-routegroup") }}
- {apiGroups: [zalando.org], resources: [routegroups], verbs: {{ $read }}}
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
{{- $kinds := list -}}
{{- range .Values.externalDNS.sources -}}
{{- if has . (list "ingress" "service" "crd") -}}
{{- $kinds = append $kinds . -}}
{{- else if hasPrefix "gateway-" . -}}
{{- $kinds = append $kinds (trimPrefix "gateway-" .) -}}
{{- else if hasPrefix "istio-" . -}}
{{- $kinds = append $kinds (trimPrefix "istio-" .) -}}
{{- else if eq . "traefik-proxy" -}}
{{- $kinds = concat $kinds (list "ingressroute" "ingressroutetcp" "ingressrouteudp") -}}
{{- else if and (eq . "contour-httpproxy") (include "webhook.readsHTTPProxies" $) -}}
{{- $kinds = append $kinds "httpproxy" -}}
{{- else if and (has . (list "openshift-route" "skipper-routegroup" "kong-tcpingress" "ambassador-host")) (include "webhook.readsOptionalKinds" $) -}}
{{- $kinds = append $kinds (splitList "-" . | last) -}}
{{- end -}}
{{- end -}}
{{- $told := dict "kinds" $kinds -}}
{{- if not (has .Values.externalDNS.annotationPrefix (list "" "external-dns.alpha.kubernetes.io/" "external-dns.kubernetes.io/")) -}}
{{- $_ := set $told "annotationPrefix" .Values.externalDNS.annotationPrefix -}}
{{- end -}}
{{- toJson $told -}}
{{- end }}

{{- /* "true" if a rule publishes objects that have no address. */ -}}
{{- define "webhook.includesWithoutAddress" -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- range .rules -}}
{{- if .evenWithoutAddress -}}true{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* "true" if the webhook needs the objects of OpenShift, Contour, Skipper, Kong and Emissary: for a rule, for the annotations that a
backend stores, or because the configuration names them. */ -}}
{{- define "webhook.readsOptionalKinds" -}}
{{- if regexMatch `"(route|httpproxy|routegroup|tcpingress|host)"` (toJson ((.Values.config).kubernetes).kinds) -}}true{{- end -}}
{{- include "webhook.includesWithoutAddress" . -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- if regexMatch `^\{"(route53|chain)":|"tags":true` (toJson .backend) -}}true{{- end -}}
{{- end -}}
{{- end }}

{{- /* "true" if the webhook needs HTTPProxies. They are the only optional kind with a class. */ -}}
{{- define "webhook.readsHTTPProxies" -}}
{{- include "webhook.readsOptionalKinds" . -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- range .rules -}}
{{- if (.match).ingressClasses -}}true{{- end -}}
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
{{- fail (printf "externalDNS.extraArgs: %q: must be set by its own value below externalDNS, so that it also applies to rules with evenWithoutAddress" .) -}}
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
{{- $flags := include "webhook.annotations" . -}}
{{- if and (not (contains "legacy" $flags)) (or .Values.externalDNS.annotationPrefix (not .Values.companionOnly)) -}}
{{- range list "external-dns.kubernetes.io/" "external-dns.alpha.kubernetes.io/" -}}
{{- if contains (print "=" .) $flags -}}{{- $_ := set $filters "annotationPrefixes" (list .) -}}{{- end -}}
{{- end -}}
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
{{- $read := "[get, list, watch]" -}}
{{- if include "webhook.any" (list . "service" "istio-gateway" "istio-virtualservice") }}
- {apiGroups: [""], resources: [services], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "ingress" "istio-gateway" "istio-virtualservice") }}
- {apiGroups: [networking.k8s.io], resources: [ingresses, ingressclasses], verbs: {{ $read }}}
{{- end }}
{{- if or (include "webhook.gatewaySources" .) (include "webhook.readsNamespaces" .) }}
- {apiGroups: [""], resources: [namespaces], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.gatewaySources" . }}
- apiGroups: [gateway.networking.k8s.io]
  resources:
    - gateways
    - listenersets
    {{- range .Values.externalDNS.sources }}
    {{- if hasPrefix "gateway-" . }}
    - {{ trimPrefix "gateway-" . }}s
    {{- end }}
    {{- end }}
  verbs: {{ $read }}
- {apiGroups: [gateway.networking.x-k8s.io], resources: [xlistenersets], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "crd") }}
- {apiGroups: [externaldns.k8s.io], resources: [dnsendpoints], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "istio-gateway" "istio-virtualservice") }}
- {apiGroups: [networking.istio.io], resources: [gateways], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "istio-virtualservice") }}
- {apiGroups: [networking.istio.io], resources: [virtualservices], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "traefik-proxy") }}
- {apiGroups: [traefik.io], resources: [ingressroutes, ingressroutetcps, ingressrouteudps], verbs: {{ $read }}}
{{- end }}
{{- if and (include "webhook.any" (list . "contour-httpproxy")) (include "webhook.readsHTTPProxies" .) }}
- {apiGroups: [projectcontour.io], resources: [httpproxies], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.readsOptionalKinds" . }}
{{- if include "webhook.any" (list . "openshift-route") }}
- {apiGroups: [route.openshift.io], resources: [routes], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "skipper-routegroup") }}
- {apiGroups: [zalando.org], resources: [routegroups], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "kong-tcpingress") }}
- {apiGroups: [configuration.konghq.com], resources: [tcpingresses], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.any" (list . "ambassador-host") }}
- {apiGroups: [getambassador.io], resources: [hosts], verbs: {{ $read }}}
- {apiGroups: [""], resources: [services], verbs: {{ $read }}}
{{- end }}
{{- end }}
{{- if include "webhook.readies" . }}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: {{ $read }}}
{{- end }}
{{- if include "webhook.findsZones" . }}
- {apiGroups: [dns.spokedns.io], resources: [dnszones], verbs: {{ $read }}}
{{- end }}
{{- end }}
