# external-dns and the webhook in spoke-1, by Flux: the same as spec.externalDNS of a DNSForwarding installs there
# (docs/landscape/external-dns.md). The values are those of the chart. The central DNS must list the cluster, and Secret etcd-client must
# have a certificate for the user skydns.cluster.spoke-1 (docs/central-dns.md).
# Before the HelmRelease is deleted, set drain: true in it and wait
# until external-dns logs that all records are up to date. Otherwise, its records stay in DNS.
apiVersion: source.toolkit.fluxcd.io/v1
kind: HelmRepository
metadata: {name: spokedns, namespace: flux-system}
spec:
  type: oci
  url: oci://registry.example.org/spokedns/charts # yours, to which `make dist PUSH=1` has pushed the charts
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: external-dns, namespace: external-dns}
spec:
  interval: 10m
  releaseName: external-dns
  targetNamespace: external-dns
  chart:
    spec:
      chart: webhook
      version: 0.10.0
      sourceRef: {kind: HelmRepository, name: spokedns, namespace: flux-system}
  # Without a limit, because the correction of a Secret does not start a new attempt.
  install: {remediation: {retries: -1}}
  upgrade: {remediation: {retries: -1}}
  values:
    global: {spokednsRegistry: registry.example.org/spokedns}
    secrets: [{secretName: etcd-client, mountPath: /etc/etcd-client}]
    externalDNS:
      sources: [service, ingress, gateway-httproute] # the last needs the CRDs of the Gateway API
      txtOwnerId: spoke-1
      txtWildcardReplacement: star
    config:
      views:
        internal:
          zones: [spoke-1.openmcp.cluster]
          backend:
            etcd:
              endpoints: ["https://192.0.2.54:2379"]
              tls: {caFile: /etc/etcd-client/ca.crt, certFile: /etc/etcd-client/tls.crt, keyFile: /etc/etcd-client/tls.key}
              wildcardLabel: _wildcard
          rules: [{action: keep}]
