# Every value that is off by default, on.
fullnameOverride: center
landscape:
  path: /lab
  zones: [openmcp.cluster, 18.172.in-addr.arpa, lab.example]
  removedZones: [10.in-addr.arpa, 8.b.d.0.1.0.0.2.ip6.arpa]
  clusters:
    - name: workload01
    - name: workload02
      zones: [w2.eu.openmcp.cluster, 19.18.172.in-addr.arpa]
  nameServers: [192.0.2.53, "2001:db8::53"]
server:
  tlsSecret: dns-tls
  acmeDomain: acme.files.example
  maxTTLSeconds: 10
  staleForSeconds: 5400
  upstreams: [192.0.2.1, "[2001:db8::1]:53"]
  zoneFiles:
    - zone: files.example
      contents: |
        $TTL 60
        @    SOA ns.files.example. hostmaster.files.example. 1 7200 1800 86400 30
        www  A   192.0.2.80
coredns:
  image: {digest: "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"}
  replicas: 3
  nodeSelector: {a: b}
  tolerations: [{operator: Exists}]
  affinity: {podAffinity: {}}
service: {annotations: {a: b}, loadBalancerIP: 192.0.2.53, loadBalancerClass: example.org/internal, loadBalancerSourceRanges: [10.0.0.0/8], externalTrafficPolicy: Local}
etcd:
  rejoin: Always
  replicas: 1
  storage: {accessModes: [ReadWriteOnce], storageClassName: fast, resources: {requests: {storage: 1Gi}}}
  service: {type: LoadBalancer, annotations: {a: b}, loadBalancerSourceRanges: [10.0.0.0/8]}
  nodeSelector: {a: b}
  tolerations: [{operator: Exists}]
  affinity: {podAffinity: {}}
tls: {etcdSecret: a, coreDNSSecret: b, rootSecret: c, trustedCAs: "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", certManager: {enabled: true, issuerRef: {name: landscape, kind: ClusterIssuer}, dnsNames: [etcd.example.org], ipAddresses: [192.0.2.54]}}
setup: {image: {repository: registry.example.org/spokedns/corednsconfig, tag: v1}, passwordsSecret: passwords}
imagePullSecrets: [{name: registry}]
podLabels: {a: b}
priorityClassName: system-cluster-critical
networkPolicy: {etcdClients: [{ipBlock: {cidr: 10.0.0.0/8}}]}
serviceMonitor: {enabled: true, labels: {a: b}}
prometheusRule: {enabled: true, labels: {a: b}, alertLabels: {c: d}, runbookURL: https://runbooks.example.org}
dashboard: {enabled: true, labels: {dashboards: main}, annotations: {grafana_folder: DNS}}
