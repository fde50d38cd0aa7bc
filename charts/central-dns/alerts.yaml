# Alerts for the central DNS, as a template. They use only this release's series, and have runbooks in docs/runbooks.
{{- $dns := printf "namespace=%q, job=%q" .Release.Namespace (printf "%s-metrics" (include "central.fullname" .)) }}
{{- $etcd := printf "namespace=%q, job=%q" .Release.Namespace (printf "%s-etcd-members" (include "central.fullname" .)) }}
alerts:
  - alert: SpokednsCentralDNSDown
    expr: 'sum(up{ {{- $dns -}} }) < 1 or absent(up{ {{- $dns -}} })'
    for: 1m
    severity: critical
    summary: No replica of the central CoreDNS responds. Clusters cannot resolve each other's names.
  - alert: SpokednsCentralDNSFails
    expr: 'sum by (zone) (rate(coredns_dns_responses_total{rcode="SERVFAIL", {{ $dns }}}[$recent])) / sum by (zone) (rate(coredns_dns_responses_total{ {{- $dns -}} }[$recent])) > 0.01'
    for: 5m
    severity: critical
    summary: 'More than 1 % of the queries for {{ "{{ $labels.zone }}" }} end in SERVFAIL. Is etcd up?'
  - alert: SpokednsCentralDNSStale
    expr: 'sum(rate(coredns_cache_served_stale_total{ {{- $dns -}} }[$recent])) > 0'
    for: 5m
    severity: warning
    summary: etcd does not respond in time, so CoreDNS answers from its cache.
  # CoreDNS tries each Corefile only once, and version_info has the hash of the last one that it has tried. That Corefile was rejected if
  # the counter is higher now than before this hash appeared.
  - alert: SpokednsCentralDNSConfigurationRefused
    expr: >-
      sum(increase(coredns_reload_failed_total{ {{- $dns -}} }[$recent])) > 0
      or sum(coredns_reload_failed_total{ {{- $dns -}} } - last_over_time((
      coredns_reload_failed_total{ {{- $dns -}} } unless on (instance)
      (coredns_reload_version_info{ {{- $dns -}} } and coredns_reload_version_info{ {{- $dns -}} } @ end())
      )[6h:30s]) > 0)
    for: 0m
    severity: warning
    summary: CoreDNS rejected the new Corefile, and still uses the previous one.
  {{- if not .Values.etcd.endpoints }}
  - alert: SpokednsCentralEtcdWithoutLeader
    expr: 'min(etcd_server_has_leader{ {{- $etcd -}} }) == 0 or absent(etcd_server_has_leader{ {{- $etcd -}} })'
    for: 1m
    severity: critical
    summary: etcd has no leader. Clusters cannot publish changes. Cached answers are returned for {{ .Values.server.staleForSeconds }} s.
  - alert: SpokednsCentralEtcdMemberDown
    expr: 'sum(up{ {{- $etcd -}} }) < {{ .Values.etcd.replicas }}'
    for: 5m
    severity: warning
    summary: A member of etcd is down.
  # The revision starts at 1, and increases with each change of users and roles.
  - alert: SpokednsCentralEtcdWithoutUsers
    expr: 'max(etcd_debugging_auth_revision{ {{- $etcd -}} }) == 1'
    for: 5m
    severity: critical
    summary: etcd has no users, as after a loss of its data. Authentication is off, so each cluster can change all names.
  - alert: SpokednsCentralEtcdFull
    expr: 'max(etcd_mvcc_db_total_size_in_bytes{ {{- $etcd -}} }) > 0.8 * {{ int64 .Values.etcd.quotaBytes }}'
    for: 10m
    severity: warning
    summary: etcd's database has almost reached its quota, at which etcd rejects all writes.
  {{- end }}
  {{- if .Values.tls.certManager.enabled }}
  - alert: SpokednsCentralCertificateExpires
    expr: 'min by (name) (certmanager_certificate_expiration_timestamp_seconds{name=~"{{ include "central.fullname" . }}-(etcd|coredns|root)"}) - time() < {{ mul 86400 .Values.prometheusRule.certificateDays }}'
    for: 10m
    severity: warning
    summary: 'Certificate {{ "{{ $labels.name }}" }} expires in {{ "{{ humanizeDuration $value }}" }}, and cert-manager has not renewed it.'
  {{- end }}
