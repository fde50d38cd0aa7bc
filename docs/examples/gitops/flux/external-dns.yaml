# external-dns and the webhook in spoke-1, by Flux: the same as spec.externalDNS of a DNSForwarding installs there
# (docs/landscape.md). The values are those of the chart. Before the HelmRelease is deleted, set drain: true in it and wait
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
      version: 0.6.0
      sourceRef: {kind: HelmRepository, name: spokedns, namespace: flux-system}
  # Without a limit, because the correction of a Secret does not start a new attempt.
  install: {remediation: {retries: -1}}
  upgrade: {remediation: {retries: -1}}
  values:
    global: {spokednsRegistry: registry.example.org/spokedns}
    secrets: [{secretName: etcd-credentials, mountPath: /etc/etcd}]
    networkPolicy:
      metricsFrom: [{namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [monitoring, kube-system]}]}}]
    externalDNS:
      sources: [service, ingress]
      txtOwnerId: spoke-1
    config:
      names: {exclusive: true} # each name belongs to one namespace
      views:
        internal:
          zones: [spoke-1.openmcp.cluster]
          backend: {etcd: {endpoints: ["https://10.0.0.53:2379"], username: spoke-1, passwordFile: /etc/etcd/password}}
          rules: [{action: keep}]
