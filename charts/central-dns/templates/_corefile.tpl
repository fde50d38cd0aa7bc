{{- /*
The Corefile of the central DNS. Both Helm and "corednsconfig central-corefile" run this file, so it has no functions that only Helm has,
such as include. "central.corefile" takes these entries:

  .landscape, .server                 the sections of central.yaml, with their defaults
  .maxTTLSeconds, .staleForSeconds    the server's durations
  .allZones                           the base domains, the shared zones and the clusters' zones
  .hostZones                          the base domains without reverse zones
  .commonParents                      the names below the base domains that have several zones below them

The template calls cannot indent, so each part has the indentation of the Corefile.
*/ -}}
{{- define "central.corefile" -}}
# The central DNS of {{ join ", " .landscape.zones }}, written by spokedns.
{{- /* CoreDNS uses the first block whose view matches. */}}
{{- template "central.aliasesBetweenZones" . }}
{{- template "central.landscapeBlock" . }}
{{- if and .server.wildcards .hostZones }}
{{- template "central.wildcardBlocks" . }}
{{- end }}
{{- range .server.zoneFiles }}

{{ template "central.openBlock" (list $.server (list .zone)) }}
    {{- template "central.markLookups" }}
    loadbalance
    file {{ .file }}
}
{{- end }}
{{- if .server.upstreams }}

{{ template "central.openBlock" (list .server (list ".")) }}
    {{- /* Upstreams get no more queries than from other resolvers. */}}
    {{- template "central.cache" (list (max .maxTTLSeconds 30) .staleForSeconds) }}
    forward . {{ join " " .server.upstreams }} {
        failover SERVFAIL REFUSED
    }
}
{{- else if .server.resolvConf }}

# The targets of aliases. Queries of clients for these names are refused.
{{ template "central.openBlock" (list .server (list ".")) }}
    {{- template "central.onlyLookups" }}
    {{- /* The answer then has the alias alone, which most resolvers can follow. */}}
    rewrite continue rcode regex .* SERVFAIL REFUSED
    rewrite continue rcode regex .* NXDOMAIN REFUSED
    {{- template "central.forwardLookups" .server }}
}
{{- end }}
{{ end }}

{{- /* The block that resolves targets in another of the landscape's zones. The etcd plugin would follow a cycle of such aliases until it
runs out of memory, whereas forwarded queries have a timeout and a limit. */ -}}
{{- define "central.aliasesBetweenZones" }}

# The targets of aliases between zones. The limit ends a cycle.
{{ template "central.openBlock" (list .server .landscape.zones) }}
    {{- template "central.onlyLookups" }}
    {{- template "central.forwardToSelf" .server }}
}
{{- end }}

{{- /* The block for the landscape's zones. */ -}}
{{- define "central.landscapeBlock" }}
{{- $wildcardZones := and .server.wildcards .hostZones }}

{{ template "central.openBlock" (list .server .landscape.zones) }}
    {{- with .server.health }}
    health {{ . }} {
        {{- /* A terminating replica responds until clients stop using it. */}}
        lameduck 5s
    }
    {{- end }}
    {{- with .server.ready }}
    ready {{ . }}
    {{- end }}
    {{- if .server.reload }}{{ template "central.reload" .server }}{{ end }}
    {{- template "central.markLookups" }}
    loadbalance
    # Lookups of the type DS would bypass the blocks for aliases. The etcd plugin has records of neither type.
    {{- /* CoreDNS restores the type only after a rule with stop, which answerFromCopies has. */}}
    rewrite continue type DS CAA
    {{- if $wildcardZones }}
    # The etcd plugin treats these labels as a query for all names; they can only mean the wildcard.
    rewrite name regex ^(?:\*|any|\$|[^.]*/[^.]*)\.(.+)\.$ _wildcard.{1} answer auto
    {{- end }}
    {{- template "central.answerFromCopies" . }}
    {{- template "central.cache" (list .maxTTLSeconds .staleForSeconds) }}
    {{- /* A query with the label * or "any" must not reach the etcd plugin, which would answer with the records of all matching names.
    Neither must the label $, whose key is a placeholder and so an alias of its parent, nor a slash, with which a name can have the key of
    another name. The plugin ignores the class of a query. */}}
    # At other places in a name, the name does not exist.
    template ANY ANY {{ join " " .landscape.zones }} {
        match (^|\.)(any|\*|\$)\.|/
        rcode NXDOMAIN
        {{- template "central.negativeSOA" }}
        fallthrough
    }
    {{- if and .server.acmeDomain .hostZones }}
    template IN ANY {{ join " " .hostZones }} {
        {{- range .hostZones }}
        match ^_acme-challenge\.(?:(.+)\.)?{{ regexQuoteMeta . }}\.$
        {{- end }}
        answer "{{ `{{ .Name }} 30 IN CNAME {{ with index .Match 1 }}{{ . }}.{{ end }}` }}{{ .server.acmeDomain }}."
        fallthrough
    }
    {{- end }}
    # For these types it only finds keys, and would answer that existing names do not exist.
    template IN CNAME {{ join " " .landscape.zones }} {
        rcode NOERROR
        {{- template "central.negativeSOA" }}
    }
    {{- with .hostZones }}
    template IN PTR {{ join " " . }} {
        rcode NOERROR
        {{- template "central.negativeSOA" }}
    }
    {{- end }}
    {{- template "central.etcdPlugin" (list . $wildcardZones) }}
    {{- if $wildcardZones }}
    forward . 127.0.0.1:{{ .server.wildcardPort }} {
        {{- /* The block for wildcards is never considered down. */}}
        max_fails 0
    }
    {{- end }}
}
{{- end }}

{{- /* The second block answers for a missing name with the records of the wildcard at the same level. CoreDNS looks up the target of an
alias at the port of the query, where that block would replace its first label. So the first block resolves these targets. */ -}}
{{- define "central.wildcardBlocks" }}

# The targets of wildcards that are aliases.
{{ range append .hostZones "." }}{{ . }}:{{ $.server.wildcardPort }} {{ end }}{
    bind 127.0.0.1
    {{- template "central.onlyLookups" }}
    {{- template "central.forwardToSelf" .server }}
    {{- if and .server.resolvConf (not .server.upstreams) }}{{ template "central.forwardLookups" .server }}{{ end }}
}

{{ range .hostZones }}{{ . }}:{{ $.server.wildcardPort }} {{ end }}{
    bind 127.0.0.1
    errors
    {{- template "central.markLookups" }}
    {{- range .hostZones }}
    rewrite name regex ^[^.]+\.((?:.+\.)?{{ regexQuoteMeta . }})\.$ _wildcard.{1} answer auto
    {{- end }}
    {{- template "central.etcdPlugin" (list . list) }}
}
{{- end }}

{{- /* The start of a block that clients can query with all protocols. The arguments are the server and the zones. */ -}}
{{- define "central.openBlock" }}
{{- $server := first . }}
{{- $tls := $server.tls | default dict }}
{{- range last . }}{{ . }}:{{ $server.port }} {{ end }}
{{- if $tls.certFile }}
{{- range last . }}tls://{{ . }}:{{ $tls.port }} {{ end }}
{{- range last . }}https://{{ . }}:{{ $tls.httpsPort }} {{ end }}
{{- end }}{
    {{- with $server.bind }}
    bind {{ join " " . }}
    {{- end }}
    errors
    {{- with $server.metrics }}
    prometheus {{ . }}
    {{- end }}
    {{- if $tls.certFile }}
    tls {{ $tls.certFile }} {{ $tls.keyFile }}
    {{- end }}
{{- end }}

{{- /* Reloads the Corefile after changes, and the certificates, which CoreDNS otherwise reads only at startup. A block of the hosts plugin,
for a zone that does not exist, takes the lines of the imported certificates. */ -}}
{{- define "central.reload" }}
    reload
    {{- with list (dig "tls" "certFile" "" .) .etcd.certFile | compact }}
    # The plugin reload also compares imported files, so a renewed certificate is used. This block answers no queries.
    hosts /dev/null renewed.invalid {
        {{- range . }}
        import {{ . }}
        {{- end }}
    }
    {{- end }}
{{- end }}

{{- /* Replaces the base domains and the common parents by their copies, which central-setup writes. No rewrite may follow. */ -}}
{{- define "central.answerFromCopies" }}
    # The etcd plugin reads all keys below a name, so the names above the clusters are answered from copies.
    {{- range .commonParents }}{{ template "central.rewriteToCopy" . }}{{ end }}
    # For these types, a base domain has separate keys and needs no copy.
    {{- /* A rule for a name cannot depend on the type. */}}
    rewrite stop type A A
    rewrite stop type AAAA AAAA
    rewrite stop type NS NS
    rewrite stop type CAA CAA
    {{- range .landscape.zones }}
    {{- template "central.rewriteToCopy" . }}
    {{- /* The placeholder at apex.dns is an alias of the base domain. */}}
    {{- template "central.rewriteToCopy" (print "apex.dns." .) }}
    {{- end }}
{{- end }}

{{- define "central.rewriteToCopy" }}
    {{- /* A name without records has no copy, but it exists. */}}
    rewrite continue rcode exact {{ . }}. NXDOMAIN NOERROR
    rewrite stop name exact {{ . }}. records._copy.{{ . }}.
{{- end }}

{{- /* A larger cache than CoreDNS's default, because only cached names can be answered while etcd is down. Then only one query per second
waits for etcd. The arguments are the highest TTL, and for how long answers may be stale, in seconds. */ -}}
{{- define "central.cache" }}
    cache {
        success 65536 {{ first . }}
        denial 9984 {{ min (first .) 5 }}
        servfail 1s
        serve_stale {{ last . | toString | duration | replace "m0s" "m" | replace "h0m" "h" }} verify 200ms 1s 1s
    }
{{- end }}

{{- /* The SOA record of negative answers from other plugins. It equals that of the etcd plugin. */ -}}
{{- define "central.negativeSOA" }}
        authority {{ `"{{ .Zone }} 30 IN SOA ns.dns.{{ .Zone }} hostmaster.{{ .Zone }} 1 7200 1800 86400 30"` }}
{{- end }}

{{- /* The arguments are the entries of central.corefile, and the zones in which queries for missing names continue. */ -}}
{{- define "central.etcdPlugin" }}
    {{- $ := first . }}
    {{- $etcd := $.server.etcd }}
    etcd {{ join " " $.allZones }} {
        path {{ $.landscape.path }}
        endpoint {{ join " " $etcd.endpoints }}
        {{- if $etcd.certFile }}
        tls {{ $etcd.certFile }} {{ $etcd.keyFile }} {{ $etcd.caFile }}
        {{- else if $etcd.caFile }}
        tls {{ $etcd.caFile }}
        {{- else if hasPrefix "https://" (first $etcd.endpoints) }}
        tls
        {{- end }}
        {{- with $etcd.user }}
        credentials {{ . }} {${{ $etcd.passwordEnv }}}
        {{- end }}
        {{- with last . }}
        fallthrough {{ join " " . }}
        {{- end }}
    }
{{- end }}

{{- /* Gives a block's own lookups the metadata by which onlyLookups selects them. The query of a client cannot have metadata. */ -}}
{{- define "central.markLookups" }}
    metadata
    view zone {
        expr true
    }
{{- end }}

{{- /* Limits a block to CoreDNS's own lookups for the targets of aliases. */ -}}
{{- define "central.onlyLookups" }}
    view aliases {
        expr metadata('view/name') == 'zone'
    }
{{- end }}

{{- /* Sends lookups to the server's resolvers. prefer_udp repeats a truncated query over TCP. */ -}}
{{- define "central.forwardLookups" }}
    forward . {{ .resolvConf }} {
        max_concurrent 1000
        prefer_udp
        failover SERVFAIL REFUSED
        failfast_all_unhealthy_upstreams
    }
{{- end }}

{{- /* Sends lookups to the server's port for clients. Those that it refuses continue at the next forward, if there is one. */ -}}
{{- define "central.forwardToSelf" }}
    {{- $host := first (.bind | default (list "127.0.0.1")) }}
    forward . {{ ternary (printf "[%s]" $host) $host (contains ":" $host) }}:{{ .port }} {
        {{- /* The limit only ends a cycle of aliases if no query is repeated, whether after a timeout or after a truncated response. */}}
        max_concurrent 100
        max_connect_attempts 1
        force_tcp
        max_fails 0
        next REFUSED
    }
{{- end }}
