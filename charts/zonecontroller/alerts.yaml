# Alerts for zonecontroller, as a template. They use only this release's series, and have runbooks in docs/runbooks.
{{- $of := printf "namespace=%q, job=%q" .Release.Namespace (include "zonecontroller.fullname" .) }}
alerts:
  - alert: SpokednsZoneLeaderAbsent
    expr: 'sum(spokedns_zone_leader{ {{- $of -}} }) != 1 or absent(spokedns_zone_leader{ {{- $of -}} })'
    for: 1m
    severity: critical
    summary: zonecontroller has no leader, or two. Changes may not be published.
  - alert: SpokednsZoneNotServed
    expr: 'max(spokedns_zone_servers{state="Failed", {{ $of }}}) > 0 or max(spokedns_zone_degraded{reason="DeletionBlocked", {{ $of }}}) > 0'
    for: 5m
    severity: critical
    summary: 'Zones are missing on servers that should serve them, have invalid DNSSEC keys or signatures, or would lose most of their records ({{ "{{ $value }}" }} cases). The DNSZone''s status shows where, and why.'
  - alert: SpokednsZoneSlow
    expr: 'max(spokedns_zone_servers{state=~"Pending|Provisioned|Behind|Leaving", {{ $of }}}) > 0'
    for: 30m
    severity: warning
    summary: For half an hour, a server has not received a zone or its newest content, or has not removed a zone.
  - alert: SpokednsZoneRecordsNotReady
    expr: 'max(spokedns_zone_records{ready="false", {{ $of }}}) > 0'
    for: 15m
    severity: warning
    summary: '{{ "{{ $value }}" }} DNSRecords are not served as specified.'
  - alert: SpokednsZoneChangesFail
    expr: 'max by (operation, result) (spokedns_zone_failing_changes{ {{- $of -}} }) > 0'
    for: 10m
    severity: warning
    summary: 'A server does not accept changes ({{ "{{ $labels.operation }}" }}: {{ "{{ $labels.result }}" }}).'
  - alert: SpokednsZoneServerAway
    expr: 'max by (answer) (spokedns_zone_failing_servers{ {{- $of -}} }) > 0'
    for: 10m
    severity: warning
    summary: 'A server does not return the serial of a zone ({{ "{{ $labels.answer }}" }}).'
  - alert: SpokednsZoneLost
    expr: 'sum(increase(spokedns_zone_heals_total{ {{- $of -}} }[1h])) > 3 and sum(increase(spokedns_zone_heals_total{ {{- $of -}} }[$recent])) > 0'
    for: 0m
    severity: warning
    summary: A server repeatedly loses zones or their content. zonecontroller restored them each time.
  - alert: SpokednsZoneDegraded
    expr: 'max by (reason) (spokedns_zone_degraded{reason!~"ServersFailing|DeletionBlocked", {{ $of }}}) > 0'
    for: 15m
    severity: warning
    summary: '{{ "{{ $value }}" }} DNSZones differ between primaries, as after a restored backup, or are not served as specified ({{ "{{ $labels.reason }}" }}).'
  - alert: SpokednsZoneOrphaned
    expr: 'sum(increase(spokedns_zone_orphaned_total{ {{- $of -}} }[$recent])) > 0'
    for: 0m
    severity: info
    summary: A server was unreachable while a zone or records had to be removed from it. It may still serve them.
