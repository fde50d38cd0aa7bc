# The center of the scenarios: clusters are listed, and the test provides the certificates. Every release accepts these values.
install: {webhook: false, corednsconfig: true, centralDNS: true}
centralDNS:
  landscape:
    zones: [openmcp.cluster]
    clusters: [{name: workload01}, {name: workload02}]
    nameServers: [192.0.2.53]
  service: {loadBalancerIP: 192.0.2.53}
  etcd:
    service: {type: LoadBalancer}
  tls:
    certManager: {enabled: true, issuerRef: {name: landscape}, dnsNames: [etcd.dns.example.org]}
  setup:
    image: {repository: registry.example.org/spokedns/corednsconfig}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
corednsconfig:
  image: {repository: registry.example.org/spokedns/corednsconfig}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  sources: [Kubeconfig]
  secretsNamespace: clusters
  forwardings:
    landscape:
      mode: Plan
      rules: [{zones: [openmcp.cluster], upstreams: [192.0.2.53]}]
