# One zone with two views. Public clients get the hub's address from BIND. Internal clients get the spoke's own addresses from CoreDNS,
# which reads them from etcd.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS: {txtOwnerId: spoke-1}
  zones: [example.org]
  backend: {rfc2136: {servers: ["192.0.2.53:53"], tsig: {name: externaldns}, secretName: tsig}}
  customIP: 203.0.113.10
  publish: # nothing else is public
    - {ingressClasses: [public]}
    - {gateways: [network/external]} # with the source gateway-httproute in externalDNS.sources
    - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints, with the source crd
  secrets: [{secretName: etcd-client, mountPath: /etc/etcd-client}]
  config:
    views:
      internal:
        backend:
          etcd:
            endpoints: ["https://etcd-0.internal:2379", "https://etcd-1.internal:2379", "https://etcd-2.internal:2379"]
            username: spokedns
            passwordFile: /etc/etcd-client/password
            tls: {caFile: /etc/etcd-client/ca.crt}
