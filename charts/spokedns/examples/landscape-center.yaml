# The center of a landscape (a fleet of clusters). A kubeconfig Secret in this namespace is all that a cluster needs: it then publishes its
# names in CLUSTER.openmcp.cluster, and resolves those of all others (docs/landscape.md).
global: {spokednsRegistry: registry.example.org/spokedns}
install: {webhook: false, corednsconfig: true, centralDNS: true}
centralDNS:
  landscape: {zones: [openmcp.cluster], nameServers: [192.0.2.53]}
  service: {loadBalancerIP: 192.0.2.53} # the pods of every cluster must reach both addresses
  etcd:
    service: {type: LoadBalancer, loadBalancerIP: 192.0.2.54}
  tls: {createCA: true}
corednsconfig:
  sources: [Kubeconfig]
  join: true
  joinNamespace: spokedns-external-dns # in each cluster; nothing else may use it
