{{- /*
The Corefile that "corednsconfig central-corefile" prints for the file in the same ConfigMap, to the letter: a test
compares the two.
*/ -}}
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

{{- define "central.rewriteToCopies" -}}
{{- range . }}
    rewrite continue rcode exact {{ . }}. NXDOMAIN NOERROR
    rewrite stop name exact {{ . }}. records._copy.{{ . }}.
{{- end }}
{{- end }}

{{- /* Zones with each protocol that CoreDNS serves. */ -}}
{{- define "central.origins" -}}
{{- $zones := .zones -}}
{{- $ways := list "%s:1053" -}}
{{- if .root.Values.server.tlsSecret -}}{{- $ways = list "%s:1053" "tls://%s:1853" "https://%s:1443" -}}{{- end -}}
{{- $origins := list -}}
{{- range $way := $ways -}}{{- range $zones -}}{{- $origins = append $origins (printf $way .) -}}{{- end -}}{{- end -}}
{{- $origins | join " " -}}
{{- end }}

{{- define "central.duration" -}}
{{- . | int | toString | duration | replace "m0s" "m" | replace "h0m" "h" -}}
{{- end }}

{{- define "central.etcdBlock" -}}
{{- $ := .root -}}
etcd {{ .zones.all | join " " }} {
    path {{ $.Values.landscape.path }}
    endpoint {{ (include "central.endpoints" $ | fromJson).urls | join " " }}
    tls /etc/etcd-client/tls.crt /etc/etcd-client/tls.key /etc/etcd-client/ca.crt
    {{- if and .fallthrough .zones.forward }}
    fallthrough {{ .zones.forward | join " " }}
    {{- end }}
}
{{- end }}

{{- define "central.cache" -}}
cache {
    success 65536 {{ .longest }}
    denial 9984 {{ min .longest 5 }}
    servfail 1s
    serve_stale {{ include "central.duration" .root.Values.server.staleForSeconds }} verify 200ms 1s 1s
}
{{- end }}

{{- define "central.commonPlugins" -}}
errors
prometheus :9153
{{- if .Values.server.tlsSecret }}
tls /etc/dns-tls/tls.crt /etc/dns-tls/tls.key
{{- end }}
{{- end }}

{{- define "central.markLookups" -}}
metadata
view zone {
    expr true
}
{{- end }}

{{- define "central.onlyLookups" -}}
view aliases {
    expr metadata('view/name') == 'zone'
}
{{- end }}

{{- define "central.forwardLookups" -}}
forward . /etc/resolv.conf {
    max_concurrent 1000
    prefer_udp
    failover SERVFAIL REFUSED
    failfast_all_unhealthy_upstreams
}
{{- end }}

{{- define "central.forwardToSelf" -}}
forward . 127.0.0.1:1053 {
    max_concurrent 100
    max_connect_attempts 1
    force_tcp
    max_fails 0
    next REFUSED
}
{{- end }}

{{- define "central.corefile" -}}
{{- $zones := include "central.zones" . | fromJson -}}
{{- $wildcards := and .Values.server.wildcards $zones.forward -}}
{{- $soa := `authority "{{ .Zone }} 30 IN SOA ns.dns.{{ .Zone }} hostmaster.{{ .Zone }} 1 7200 1800 86400 30"` -}}
# The central DNS of {{ .Values.landscape.zones | join ", " }}, written by spokedns.

# The targets of aliases between zones. The limit ends a cycle.
{{ include "central.origins" (dict "root" . "zones" .Values.landscape.zones) }} {
    {{- include "central.commonPlugins" $ | nindent 4 }}
    {{- include "central.onlyLookups" $ | nindent 4 }}
    {{- include "central.forwardToSelf" $ | nindent 4 }}
}

{{ include "central.origins" (dict "root" . "zones" .Values.landscape.zones) }} {
    {{- include "central.commonPlugins" $ | nindent 4 }}
    health :8080 {
        lameduck 5s
    }
    ready :8181
    reload
    # The plugin reload also compares imported files, so a renewed certificate is used. This block answers no queries.
    hosts /dev/null renewed.invalid {
        {{- if .Values.server.tlsSecret }}
        import /etc/dns-tls/tls.crt
        {{- end }}
        import /etc/etcd-client/tls.crt
    }
    {{- include "central.markLookups" $ | nindent 4 }}
    loadbalance
    # Lookups of the type DS would bypass the blocks for aliases. The etcd plugin has records of neither type.
    rewrite continue type DS CAA
    {{- if $wildcards }}
    # The etcd plugin treats these labels as a query for all names; they can only mean the wildcard.
    rewrite name regex ^(?:\*|any|\$|[^.]*/[^.]*)\.(.+)\.$ _wildcard.{1} answer auto
    {{- end }}
    # The etcd plugin reads all keys below a name, so the names above the clusters are answered from copies.
    {{- include "central.rewriteToCopies" (include "central.commonParents" . | fromJsonArray) }}
    # For these types, a base domain has separate keys and needs no copy.
    rewrite stop type A A
    rewrite stop type AAAA AAAA
    rewrite stop type NS NS
    rewrite stop type CAA CAA
    {{- range .Values.landscape.zones }}
    {{- include "central.rewriteToCopies" (list . (print "apex.dns." .)) }}
    {{- end }}
    {{- include "central.cache" (dict "root" . "longest" (int .Values.server.maxTTLSeconds)) | nindent 4 }}
    # At other places in a name, the name does not exist.
    template ANY ANY {{ .Values.landscape.zones | join " " }} {
        match (^|\.)(any|\*|\$)\.|/
        rcode NXDOMAIN
        {{ $soa }}
        fallthrough
    }
    {{- if and .Values.server.acmeDomain $zones.forward }}
    template IN ANY {{ $zones.forward | join " " }} {
        {{- range $zones.forward }}
        match ^_acme-challenge\.(?:(.+)\.)?{{ regexQuoteMeta . }}\.$
        {{- end }}
        answer "{{ `{{ .Name }} 30 IN CNAME {{ with index .Match 1 }}{{ . }}.{{ end }}` }}{{ .Values.server.acmeDomain }}."
        fallthrough
    }
    {{- end }}
    # For these types it only finds keys, and would answer that existing names do not exist.
    template IN CNAME {{ .Values.landscape.zones | join " " }} {
        rcode NOERROR
        {{ $soa }}
    }
    {{- if $zones.forward }}
    template IN PTR {{ $zones.forward | join " " }} {
        rcode NOERROR
        {{ $soa }}
    }
    {{- end }}
    {{- include "central.etcdBlock" (dict "root" . "zones" $zones "fallthrough" $wildcards) | nindent 4 }}
    {{- if $wildcards }}
    forward . 127.0.0.1:5301 {
        max_fails 0
    }
    {{- end }}
}
{{- if $wildcards }}

# The targets of wildcards that are aliases.
{{ range $zones.forward }}{{ . }}:5301 {{ end }}.:5301 {
    bind 127.0.0.1
    {{- include "central.onlyLookups" $ | nindent 4 }}
    {{- include "central.forwardToSelf" $ | nindent 4 }}
    {{- if not .Values.server.upstreams }}
    {{- include "central.forwardLookups" $ | nindent 4 }}
    {{- end }}
}

{{ range $i, $zone := $zones.forward }}{{ if $i }} {{ end }}{{ $zone }}:5301{{ end }} {
    bind 127.0.0.1
    errors
    {{- include "central.markLookups" $ | nindent 4 }}
    {{- range $zones.forward }}
    rewrite name regex ^[^.]+\.((?:.+\.)?{{ regexQuoteMeta . }})\.$ _wildcard.{1} answer auto
    {{- end }}
    {{- include "central.etcdBlock" (dict "root" . "zones" $zones "fallthrough" false) | nindent 4 }}
}
{{- end }}
{{- range .Values.server.zoneFiles }}

{{ include "central.origins" (dict "root" $ "zones" (list .zone)) }} {
    {{- include "central.commonPlugins" $ | nindent 4 }}
    {{- include "central.markLookups" $ | nindent 4 }}
    loadbalance
    file /etc/coredns/zones/{{ .zone }}
}
{{- end }}
{{- if .Values.server.upstreams }}

{{ include "central.origins" (dict "root" . "zones" (list ".")) }} {
    {{- include "central.commonPlugins" $ | nindent 4 }}
    {{- include "central.cache" (dict "root" . "longest" (max (int .Values.server.maxTTLSeconds) 30)) | nindent 4 }}
    forward . {{ .Values.server.upstreams | join " " }} {
        failover SERVFAIL REFUSED
    }
}
{{- else }}

# The targets of aliases. Queries of clients for these names are refused.
{{ include "central.origins" (dict "root" . "zones" (list ".")) }} {
    {{- include "central.commonPlugins" $ | nindent 4 }}
    {{- include "central.onlyLookups" $ | nindent 4 }}
    rewrite continue rcode regex .* SERVFAIL REFUSED
    rewrite continue rcode regex .* NXDOMAIN REFUSED
    {{- include "central.forwardLookups" $ | nindent 4 }}
}
{{- end }}
{{ end }}
