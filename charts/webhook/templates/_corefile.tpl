{{- /* CoreDNS's configuration. docs/design/resolvers.md has the reasons. */ -}}
{{- define "webhook.corefile" -}}
{{- if .coreDNS.forward }}
{{ include "webhook.forwardedAnswers" .coreDNS }}
{{ include "webhook.missingTypes" .coreDNS }}
{{- include "webhook.zoneBlocks" (set (pick . "Values" "Release" "coreDNS") "port" 1058) }}
{{- include "webhook.zoneBlocks" (set (pick . "Values" "Release" "coreDNS") "port" 1054) }}
{{- end }}
{{- include "webhook.zoneBlocks" (set (pick . "Values" "Release" "coreDNS") "port" 1053) }}
{{- end }}

{{- /* The blocks that answer from the zone files at .port. Only 1053 is for clients, and 1058 forwards no missing name. */ -}}
{{- define "webhook.zoneBlocks" -}}
{{- $isForClients := eq .port 1053 -}}
{{- $forwards := and .coreDNS.forward (ne .port 1058) -}}
{{- range $i, $zone := .coreDNS.zones }}
{{ $zone }}:{{ $.port }} {
    {{- if not $isForClients }}
    bind 127.0.0.1
    {{- end }}
    errors
    {{- if and $isForClients (eq $i 0) }}
    health :8181 {
        lameduck 5s
    }
    {{- end }}
    metadata
    view zone {
        expr true
    }
    loadbalance
    # Resolvers keep the parent zone's delegation, because the name in this zone's NS record can be missing.
    minimal
    {{- with and (not (include "webhook.isReverseZone" $zone)) $.Values.coredns.service.externalIPs }}
    # external-dns only gives the server's own name to a load balancer, and BIND drops the glue record of a missing name.
    hosts /dev/null {
        {{- range . }}
        {{- if not (include "webhook.isAddress" (toString .)) }}
        {{- fail (printf "coredns.service.externalIPs: %q: must be an IP address, such as 10.0.0.11" (toString .)) }}
        {{- end }}
        {{ . }} {{ include "webhook.coreDNSName" $ }}.{{ $.Release.Namespace }}.{{ $zone }}
        {{- end }}
        ttl 300
        reload 0
        fallthrough
    }
    {{- end }}
    file /var/lib/spokedns-zones/db.{{ $zone }} {
        reload 200ms
        {{- if $forwards }}
        fallthrough
        {{- end }}
    }
    {{- if $forwards }}
    # After NXDOMAIN, the zone decides: a name exists if there are names below it.
    forward . 127.0.0.1:1057 {
        max_fails 0
        max_concurrent 1000
        read_timeout 5s
        next NXDOMAIN
    }
    forward . 127.0.0.1:1058 {
        max_fails 0
    }
    {{- end }}
}
{{- end }}
# The targets of aliases. Only CoreDNS's own lookups have the metadata of a zone, so all queries of clients are refused.
.:{{ .port }} {
    {{- if not $isForClients }}
    bind 127.0.0.1
    {{- end }}
    view aliases {
        expr metadata('view/name') == 'zone'
    }
    # After REFUSED, the answer has the alias alone, which most resolvers can follow.
    rewrite continue rcode regex .* SERVFAIL REFUSED
    rewrite continue rcode regex .* NXDOMAIN REFUSED
    forward . /etc/resolv.conf {
        max_concurrent 1000
        prefer_udp
        failover SERVFAIL REFUSED
        failfast_all_unhealthy_upstreams
    }
}
{{- end }}

{{- /* The block that queries the servers in forward. */ -}}
{{- define "webhook.forwardedAnswers" -}}
.:1057 {
    bind 127.0.0.1
    errors
    # Resolvers that follow a delegation request no recursion, and accept only authoritative answers.
    header {
        query set rd
        response set aa
    }
    # This stores nothing. It limits how long resolvers cache a missing record, which the cluster can publish at any time.
    cache {
        success 1024 604800 0
        denial 1024 5 0
        servfail 0s
        disable success
        disable denial
    }
    forward . {{ join " " .forward }} {
        max_concurrent 1000
        failover SERVFAIL REFUSED
    }
}
{{- end }}

{{- /* The blocks that forward the missing MX, TXT, CAA and SRV records of a name in the zone files. */ -}}
{{- define "webhook.missingTypes" -}}
{{- $types := "type() in ['MX', 'TXT', 'CAA', 'SRV']" -}}
{{- range .zones }}
# The zone's own records, or else the forwarded ones, or else the zone's NODATA.
{{ . }}:1053 {
    errors
    view types {
        expr {{ $types }}
    }
    forward . 127.0.0.1:1054 {
        max_fails 0
        max_concurrent 1000
        read_timeout 5s
        next_on_nodata
    }
    forward . 127.0.0.1:1055 {
        max_fails 0
        max_concurrent 1000
        read_timeout 5s
        next NXDOMAIN
    }
    forward . 127.0.0.1:1054 {
        max_fails 0
    }
}
{{- end }}
# The forwarded records, or NXDOMAIN for an alias: a resolver would follow that for addresses, too. Other types are refused.
.:1055 {
    bind 127.0.0.1
    view types {
        expr {{ $types }}
    }
    forward . 127.0.0.1:1056 {
        max_fails 0
        read_timeout 5s
        next REFUSED
    }
    forward . 127.0.0.1:1057 {
        max_fails 0
        read_timeout 5s
    }
}
# NXDOMAIN if the forwarded name is missing or an alias, and otherwise REFUSED. Names such as those of DKIM keys have no addresses.
.:1056 {
    bind 127.0.0.1
    rewrite continue rcode regex .* NOERROR NXDOMAIN
    {{- range list "MX" "TXT" "CAA" "SRV" }}
    rewrite stop type {{ . }} CNAME
    {{- end }}
    template ANY ANY {
        match (^|\.)_
        rcode REFUSED
        fallthrough
    }
    forward . 127.0.0.1:1057 {
        max_fails 0
        read_timeout 5s
        next_on_nodata
    }
    forward . 127.0.0.1:1055 {
        max_fails 0
    }
}
{{- end }}
