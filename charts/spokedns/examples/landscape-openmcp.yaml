# The center of a landscape on openMCP. Each new Cluster joins by itself: it then publishes its names in CLUSTER.openmcp.cluster, and
# resolves those of all others (docs/landscape/joining.md).
global: {spokednsRegistry: registry.example.org/spokedns}
install: {webhook: false, corednsconfig: true, centralDNS: true}
centralDNS:
  landscape: {zones: [openmcp.cluster], nameServers: [192.0.2.53]}
  service: {loadBalancerIP: 192.0.2.53} # the pods of every cluster must reach both addresses
  etcd:
    service: {type: LoadBalancer, loadBalancerIP: 192.0.2.54}
  tls: {createCA: true}
corednsconfig:
  sources: [OpenMCP] # corednsconfig may get Secrets in all namespaces, because the kubeconfigs are beside the Clusters
  join: true
  joinNamespace: spokedns-external-dns # in each cluster; nothing else may use it
