# external-dns and the webhook in spoke-1, by Argo CD: the same as spec.externalDNS of a DNSForwarding installs there
# (docs/landscape/external-dns.md). The values are those of the chart. The central DNS must list the cluster, and Secret etcd-client must
# have a certificate for the user skydns.cluster.spoke-1 (docs/central-dns.md).
# Before the Application is deleted, set drain: true in it and wait
# until external-dns logs that all records are up to date. Otherwise, its records stay in DNS.
# health.yaml has health checks for the CRDs of spokedns.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: spoke-1-external-dns, namespace: argocd}
spec:
  project: default
  destination: {name: spoke-1, namespace: external-dns}
  source:
    repoURL: registry.example.org/spokedns/charts # yours, to which `make dist PUSH=1` has pushed the charts
    chart: webhook
    targetRevision: 0.10.0
    helm:
      releaseName: external-dns
      valuesObject:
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
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true, ServerSideApply=true]
