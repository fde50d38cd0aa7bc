# Alerts for corednsconfig, as a template. They use only this release's series, and have runbooks in docs/runbooks.
{{- $of := printf "namespace=%q, job=%q" .Release.Namespace (include "corednsconfig.fullname" .) }}
alerts:
  - alert: SpokednsForwardingLeaderAbsent
    expr: 'sum(spokedns_corednsconfig_leader{ {{- $of -}} }) != 1 or absent(spokedns_corednsconfig_leader{ {{- $of -}} })'
    for: 1m
    severity: critical
    summary: corednsconfig has no leader, or two. Forwarding rules may not be updated.
  # The counter also has the rollbacks that leave a cluster in another state, such as Leaving.
  - alert: SpokednsForwardingRolledBack
    expr: >-
      max without (state) (spokedns_corednsconfig_clusters{state="RolledBack", {{ $of }}}) > 0
      or increase(spokedns_corednsconfig_rollback_total{ {{- $of -}} }[$recent]) > 0
    for: 0m
    severity: critical
    summary: A cluster's own names stopped resolving after a change. corednsconfig restored the previous configuration. The DNSForwarding's status shows where, and why.
  - alert: SpokednsForwardingUndone
    expr: 'increase(spokedns_corednsconfig_drift_total{ {{- $of -}} }[1h]) > 3 and increase(spokedns_corednsconfig_drift_total{ {{- $of -}} }[$recent]) > 0'
    for: 0m
    severity: warning
    summary: Another program or user repeatedly changes what corednsconfig wrote into the clusters' DNS.
  - alert: SpokednsForwardingNotResolving
    expr: 'time() - max by (cluster) (spokedns_corednsconfig_last_success{ {{- $of -}} }) > 3600'
    for: 5m
    severity: warning
    summary: 'For an hour, corednsconfig has not seen cluster {{ "{{ $labels.cluster }}" }} resolve the landscape''s zones.'
  - alert: SpokednsForwardingHeldUp
    expr: 'max by (state) (spokedns_corednsconfig_clusters{state=~"Refused|Unsupported|Unreachable|Unresolved|Conflict|RolledBack|Orphaned", {{ $of }}}) > 0'
    for: 30m
    severity: warning
    summary: '{{ "{{ $value }}" }} clusters are {{ "{{ $labels.state }}" }}. The DNSForwarding''s status shows which, and why.'
  - alert: SpokednsForwardingCertificateExpires
    expr: 'min by (cluster) (spokedns_corednsconfig_certificate_expiry_timestamp_seconds{ {{- $of -}} }) - time() < {{ mul 86400 .Values.prometheusRule.certificateDays }}'
    for: 10m
    severity: warning
    summary: 'The client certificate for cluster {{ "{{ $labels.cluster }}" }} expires in {{ "{{ humanizeDuration $value }}" }}.'
  - alert: SpokednsJoiningCertificateExpires
    expr: 'min by (certificate) (spokedns_corednsconfig_central_expiry_timestamp_seconds{ {{- $of -}} } or label_replace(spokedns_corednsconfig_credential_expiry_timestamp_seconds{ {{- $of -}} }, "certificate", "$1", "cluster", "(.*)")) - time() < {{ mul 86400 .Values.prometheusRule.certificateDays }}'
    for: 10m
    severity: warning
    summary: 'The certificate of {{ "{{ $labels.certificate }}" }} in the central DNS expires in {{ "{{ humanizeDuration $value }}" }}.'
  - alert: SpokednsForwardingExternalDNSFails
    expr: 'max by (reason) (spokedns_corednsconfig_external_dns_clusters{reason!~"Installed|Installing|Draining|Removing|Gone|Planned", {{ $of }}}) > 0'
    for: 30m
    severity: warning
    summary: 'external-dns does not run as specified in {{ "{{ $value }}" }} clusters ({{ "{{ $labels.reason }}" }}).'
