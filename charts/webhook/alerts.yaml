# Alerts for the webhook, as a template. They use only series from this release's namespace, and have runbooks in docs/runbooks.
# $kinds stands for the kinds of problems that files/problems.yaml has for the alert.
{{- $of := printf "namespace=%q" .Release.Namespace }}
{{- /* A standby also reads the zones, which must not hide that the leader's external-dns has stopped. */}}
{{- $listed := printf `spokedns_last_success_timestamp_seconds{operation="list", %s} unless ignoring (operation) spokedns_webhook_leader{%s} == 0` $of $of }}
alerts:
  - alert: SpokednsNotSynced
    expr: 'time() - min by (namespace) ({{ $listed }}) > {{ .Values.prometheusRule.syncedWithinSeconds }} or absent({{ $listed }})'
    for: 2m
    severity: critical
    summary: external-dns sends no requests, no zone can be read, or no webhook leads. Existing records are kept.
  - alert: SpokednsViewStopped
    expr: 'max by (view, problem) (spokedns_problems{problem=~"$kinds", {{ $of }}}) > 0'
    for: 5m
    severity: critical
    summary: 'Changes are not published{{ "{{ with $labels.view }}" }} in view {{ "{{ $labels.view }}{{ end }}" }} ({{ "{{ $labels.problem }}" }}). Existing records are kept.'
  - alert: SpokednsSoftErrors
    expr: 'max(min by (service) (external_dns_controller_consecutive_soft_errors{ {{- $of -}} })) > 0'
    for: 5m
    severity: warning
    summary: 'The last {{ "{{ $value }}" }} synchronizations of external-dns failed. Existing records are kept.'
  - alert: SpokednsErrors
    expr: 'max by (view, zone, operation, kind) (spokedns_problems{operation=~"list|apply", {{ $of }}}) > 0'
    for: 10m
    severity: warning
    summary: '{{ "{{ $labels.operation }}" }} of zone {{ "{{ $labels.zone }}" }} in view {{ "{{ $labels.view }}" }} fails ({{ "{{ $labels.kind }}" }}).'
  - alert: SpokednsDegraded
    expr: 'max by (view, server) (spokedns_degraded{ {{- $of -}} }) > 0'
    for: 5m
    severity: warning
    summary: 'View {{ "{{ $labels.view }}" }} works without server {{ "{{ $labels.server }}" }}, which is down or returns old records.'
  - alert: SpokednsDeletionsRefused
    expr: 'max by (view, zone) (spokedns_problems{problem=~"$kinds", {{ $of }}}) > 0'
    for: 0m
    severity: critical
    summary: 'external-dns requested too many deletions in zone {{ "{{ $labels.zone }}" }} at once. They are blocked.'
  - alert: SpokednsThrottled
    expr: 'max by (view, backend) (spokedns_problems{problem=~"$kinds", {{ $of }}}) > 0'
    for: 10m
    severity: warning
    summary: 'The DNS service of view {{ "{{ $labels.view }}" }} rejects requests because there are too many.'
  - alert: SpokednsDenied
    expr: 'max by (view, backend) (spokedns_problems{problem=~"$kinds", {{ $of }}}) > 0'
    for: 5m
    severity: critical
    summary: 'The credentials of view {{ "{{ $labels.view }}" }} are wrong or expired, or lack a permission.'
  - alert: SpokednsChangesRepeat
    expr: 'max by (view, zone) (spokedns_problems{problem=~"$kinds", {{ $of }}}) > 0'
    for: 0m
    severity: warning
    summary: 'The webhook repeats a change in zone {{ "{{ $labels.zone }}" }}, which another program or the server undoes.'
  - alert: SpokednsNamesWait
    expr: 'max by (view) (spokedns_decisions{action="hold", {{ $of }}}) > 0'
    for: 10m
    severity: warning
    summary: 'Names of view {{ "{{ $labels.view }}" }} are held: they are paused, an edited rule selects nothing, or information is unavailable.'
  - alert: SpokednsNamesLeftAlone
    expr: 'max by (view, reason) (spokedns_names_left_alone{ {{- $of -}} }) > 0'
    for: 15m
    severity: warning
    summary: '{{ "{{ $value }}" }} names of view {{ "{{ $labels.view }}" }} have records that external-dns does not own and so does not update: {{ "{{ $labels.reason }}" }}.'
  - alert: SpokednsNamesRefused
    expr: 'max by (view) (spokedns_problems{problem=~"$kinds", {{ $of }}}) > 0'
    for: 15m
    severity: warning
    summary: 'Objects request names of view {{ "{{ $labels.view }}" }} that belong to another namespace, or that names.allow forbids.'
  - alert: SpokednsOwnerSilent
    expr: 'max by (view, zone, owner) (spokedns_silent_owner_names{ {{- $of -}} }) > 0'
    for: 30m
    severity: warning
    summary: 'Owner {{ "{{ $labels.owner }}" }} has been silent for a day, and still has {{ "{{ $value }}" }} names in zone {{ "{{ $labels.zone }}" }} of view {{ "{{ $labels.view }}" }}. Whoever gets their addresses next can answer for them.'
  - alert: SpokednsClusterLost
    expr: 'max by (view, zone) (spokedns_problems{problem=~"$kinds", {{ $of }}}) > 0'
    for: 5m
    severity: warning
    summary: 'Shared names in zone {{ "{{ $labels.zone }}" }} have lost the addresses of another cluster, and may have no reserve left.'
  - alert: SpokednsNamesFailing
    expr: 'max by (view) (spokedns_names_failing{ {{- $of -}} }) > 0'
    for: 10m
    severity: warning
    summary: '{{ "{{ $value }}" }} names of view {{ "{{ $labels.view }}" }} have an address that fails its check, are on a reserve, or lack ready endpoints.'
  - alert: SpokednsEndpointsRefused
    expr: 'max by (view, reason) (spokedns_endpoints_refused{ {{- $of -}} }) > 0'
    for: 10m
    severity: info
    summary: 'View {{ "{{ $labels.view }}" }} cannot publish some requested records ({{ "{{ $labels.reason }}" }}).'
  - alert: SpokednsZonesWait
    expr: 'max by (view, state) (spokedns_zones{state!="published", {{ $of }}}) > 0'
    for: 15m
    severity: warning
    summary: 'View {{ "{{ $labels.view }}" }} does not publish into {{ "{{ $value }}" }} of its zones ({{ "{{ $labels.state }}" }}).'
  - alert: SpokednsSiteAddressUnknown
    expr: 'min by (target, family) (spokedns_wan_ip_known{target!="", {{ $of }}}) == 0'
    for: 5m
    severity: critical
    summary: 'The address of site {{ "{{ $labels.target }}" }} ({{ "{{ $labels.family }}" }}) is stale or unknown. Names keep the last one.'
  - alert: SpokednsTargetAddressUnknown
    expr: 'min by (target, object) (spokedns_target_address_known{ {{- $of -}} }) == 0'
    for: 5m
    severity: critical
    summary: >-
      Target {{ "{{ $labels.target }}" }} follows {{ "{{ $labels.object }}" }}, which is missing, unreadable or without an address.
      Its names may point to an outdated address, or be missing.
  - alert: SpokednsSiteAddressFallback
    expr: 'max by (target, family) (spokedns_wan_ip_fallback{ {{- $of -}} }) > 0 unless on (target) max by (target) (spokedns_wan_ip_written{ {{- $of -}} }) == 0'
    for: 5m
    severity: warning
    summary: 'Site {{ "{{ $labels.target }}" }} is published with an address that the webhook detected itself. Does its ipcontroller run?'
  - alert: SpokednsFailoverIncomplete
    expr: 'max(spokedns_failover_records_left{ {{- $of -}} }) > 0'
    for: 5m
    severity: warning
    summary: Some names still have a former address of their target.
  - alert: SpokednsFailoverFails
    expr: 'max by (result) (label_replace(spokedns_problems{problem=~"$kinds", {{ $of }}}, "result", "$1", "kind", "(.*)")) > 0'
    for: 0m
    severity: warning
    summary: 'Names did not get a target''s new address at once ({{ "{{ $labels.result }}" }}). The webhook or external-dns updates them later.'
  - alert: SpokednsConfigurationRefused
    expr: 'min(spokedns_config_last_reload_success{ {{- $of -}} }) == 0'
    for: 1m
    severity: warning
    summary: The changed configuration is invalid. The webhook still uses the previous one.
  - alert: SpokednsCertificateExpires
    expr: 'min by (view, backend, certificate) (spokedns_certificate_expiry_timestamp_seconds{ {{- $of -}} }) - time() < {{ mul 86400 .Values.prometheusRule.certificateDays }}'
    for: 10m
    severity: warning
    summary: 'The certificate ({{ "{{ $labels.certificate }}" }}) for backend {{ "{{ $labels.backend }}" }} of view {{ "{{ $labels.view }}" }} expires in {{ "{{ humanizeDuration $value }}" }}.'
