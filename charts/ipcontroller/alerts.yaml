# Alerts for a site's address, as a template. They use only this release's series, and have runbooks in docs/runbooks.
{{- $of := printf "namespace=%q, job=%q" .Release.Namespace (include "ipcontroller.fullname" .) }}
alerts:
  {{- if .Line }}
  {{- include "ipcontroller.lineAlert" (list .Line $of) | nindent 2 }}
  {{- else }}
  - alert: SpokednsWANAddressUnknown
    expr: 'max by (family) (spokedns_wan_ip_known{ {{- $of -}} }) == 0'
    for: 2m
    severity: critical
    summary: 'The site''s address ({{ "{{ $labels.family }}" }}) is stale or unknown. Names keep the last one.'
  {{- end }}
  - alert: SpokednsWANLeaderAbsent
    expr: 'sum(spokedns_wan_ip_leader{ {{- $of -}} }) != 1 or absent(spokedns_wan_ip_leader{ {{- $of -}} })'
    for: 1m
    severity: critical
    summary: ipcontroller has no leader, or two. The site's address may not be updated.
  - alert: SpokednsWANAmbiguous
    expr: 'max by (family) (spokedns_wan_ip_status{status="Ambiguous", {{ $of }}}) > 0'
    for: 5m
    severity: warning
    summary: 'Sources report two addresses ({{ "{{ $labels.family }}" }}): the site has several Internet connections, or some sources are wrong.'
  - alert: SpokednsWANSourceDisagrees
    expr: 'max by (family, source) (spokedns_wan_ip_source_healthy{ {{- $of -}} }) == 0'
    for: 30m
    severity: info
    summary: '{{ "{{ $labels.source }}" }} reports another address than the other sources, or none.'
  - alert: SpokednsWANAddressFlaps
    expr: 'sum by (family) (increase(spokedns_wan_ip_changes_total{ {{- $of -}} }[1h])) > 6 and sum by (family) (increase(spokedns_wan_ip_changes_total{ {{- $of -}} }[$recent])) > 0'
    for: 0m
    severity: warning
    summary: 'The site''s address ({{ "{{ $labels.family }}" }}) changes repeatedly.'
  - alert: SpokednsWANNotWritten
    expr: 'max(spokedns_wan_ip_write_failing{ {{- $of -}} }) > 0'
    for: 5m
    severity: critical
    summary: The ConfigMap with the site's address cannot be written.
  - alert: SpokednsWANUpdateURLFails
    expr: 'max by (secret) (spokedns_wan_ip_url_failing{ {{- $of -}} }) > 0'
    for: 5m
    severity: warning
    summary: 'The URL in Secret {{ "{{ $labels.secret }}" }} fails, so its service may not have the site''s address.'
  - alert: SpokednsWANBehindCGNAT
    expr: 'max(spokedns_wan_ip_behind_cgnat{ {{- $of -}} }) > 0'
    for: 15m
    severity: info
    summary: The router reports another address than sources on the Internet, so public clients cannot reach the site there.
