{{- /* The names and addresses at which other clusters reach this chart's etcd, separated by spaces. The first is the preferred one. */ -}}
{{- define "central.etcdHosts" -}}
{{- list .Values.etcd.service.host .Values.etcd.service.loadBalancerIP | compact | uniq | join " " -}}
{{- end }}

{{- /* What a joining cluster must know of the central DNS, for chart spokedns. */ -}}
{{- define "central.forJoining" -}}
{{- $baseDomains := list -}}
{{- range .Values.landscape.zones -}}
{{- if not (regexMatch `(^|\.)(in-addr|ip6)\.arpa$` .) -}}{{- $baseDomains = append $baseDomains . -}}{{- end -}}
{{- end -}}
{{- if not $baseDomains -}}
{{- fail (printf "centralDNS.landscape.zones is %s: must have a base domain, such as openmcp.cluster" (toJson .Values.landscape.zones)) -}}
{{- end -}}

{{- $upstreams := .Values.landscape.nameServers | default (compact (list .Values.service.loadBalancerIP)) -}}
{{- if not $upstreams -}}
{{- fail "centralDNS.landscape.nameServers is empty: must have the addresses at which joining clusters reach CoreDNS" -}}
{{- end -}}

{{- $endpoints := .Values.etcd.endpoints -}}
{{- if not $endpoints -}}
{{- $host := include "central.etcdHosts" . | splitList " " | first | required "centralDNS.etcd.service.loadBalancerIP is empty: must be the address at which joining clusters reach etcd, unless you set centralDNS.etcd.service.host" -}}
{{- if and (ne .Values.etcd.service.type "LoadBalancer") (not .Values.etcd.service.host) -}}
{{- fail (printf "centralDNS.etcd.service.type is %s: must be LoadBalancer, unless you set centralDNS.etcd.service.host" .Values.etcd.service.type) -}}
{{- end -}}
{{- $endpoints = list (printf (ternary "https://[%s]:2379" "https://%s:2379" (contains ":" $host)) $host) -}}
{{- end -}}
name: {{ include "central.fullname" . | quote }}
createsCA: {{ not (empty .Values.tls.createCA) }}
path: {{ .Values.landscape.path }}
zones: {{ toJson .Values.landscape.zones }}
baseDomains: {{ toJson $baseDomains }}
upstreams: {{ toJson $upstreams }}
endpoints: {{ toJson $endpoints }}
wildcards: {{ .Values.server.wildcards }}
{{- end }}
