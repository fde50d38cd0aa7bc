# external-dns and the webhook in spoke-1, by Argo CD: the same as spec.externalDNS of a DNSForwarding installs there
# (docs/landscape.md). The values are those of the chart. Before the Application is deleted, set drain: true in it and wait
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
    targetRevision: 0.6.0
    helm:
      releaseName: external-dns
      valuesObject:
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
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true, ServerSideApply=true]
