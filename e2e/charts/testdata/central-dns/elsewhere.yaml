# On an etcd that is there already, without wildcards, for addresses only.
landscape:
  zones: [18.172.in-addr.arpa, "8.b.d.0.1.0.0.2.ip6.arpa"]
  removedZones: [openmcp.cluster, lab.example, files.example, 10.in-addr.arpa]
server: {wildcards: false}
service: {type: ClusterIP}
etcd: {endpoints: ["https://etcd-0.example.org:2379", "https://etcd-1.example.org:2379"]}
setup: {enabled: false}
networkPolicy: {enabled: false}
podDisruptionBudget: {enabled: false}
serviceMonitor: {enabled: true}
prometheusRule: {enabled: true}
