# A cluster that is listed in centralDNS.landscape.clusters; one that joins needs no values. It writes the names of its routes, Ingresses
# and load balancers into its own zone in the central etcd. Secret etcd-client holds ca.crt, tls.crt and tls.key, a certificate whose
# common name is the cluster's user, skydns.cluster.workload01.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS:
    sources: [ingress, service, gateway-httproute] # remove the last in a cluster without the Gateway API, or external-dns does not start
    serviceTypes: [LoadBalancer]
    fqdnTemplate: '{{if eq (printf "%T" .) "*v1.Service"}}{{.Name}}.{{.Namespace}}.workload01.openmcp.cluster{{end}}'
    txtOwnerId: workload01
    txtWildcardReplacement: star
  secrets:
    - {secretName: etcd-client, mountPath: /etc/etcd-client}
  config:
    views:
      internal:
        zones: [workload01.openmcp.cluster]
        backend:
          etcd:
            endpoints: ["https://etcd.dns.example.org:2379"]
            tls: {caFile: /etc/etcd-client/ca.crt, certFile: /etc/etcd-client/tls.crt, keyFile: /etc/etcd-client/tls.key}
            wildcardLabel: _wildcard
