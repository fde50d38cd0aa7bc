# One zone with two views. Public clients get the hub's address from BIND. Internal clients get the spoke's own addresses from CoreDNS,
# which reads them from etcd.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS:
    # sources: [ingress, service, gateway-httproute]   # if the Gateway API is installed
    txtOwnerId: spoke-1
  secrets:
    - {secretName: tsig, mountPath: /etc/tsig}
    - {secretName: etcd-client, mountPath: /etc/etcd-client}
  config:
    views:
      public:
        zones: [example.org]
        backend:
          rfc2136:
            servers: ["192.0.2.53:53"]
            tsig: {name: externaldns, secretFile: /etc/tsig/secret}
        addresses: public # never a private address
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {wildcard: true}, action: drop} # a wildcard needs a rule of its own before this one
          - {match: {ingressClasses: [public]}, action: rewrite, target: hub, evenWithoutAddress: true}
          - {match: {gateways: [network/external]}, action: rewrite, target: hub, evenWithoutAddress: true}
          # Services and DNSEndpoints (source crd). TXT and MX records must also be in externalDNS.managedRecordTypes.
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: hub,
             keepAliases: true, evenWithoutAddress: true}
          - {action: drop}
      internal:
        zones: [example.org]
        backend:
          etcd:
            endpoints: ["https://etcd-0.internal:2379", "https://etcd-1.internal:2379", "https://etcd-2.internal:2379"]
            username: spokedns
            passwordFile: /etc/etcd-client/password
            tls: {caFile: /etc/etcd-client/ca.crt}
        rules: [{action: keep}]
    targets:
      hub: {static: ["203.0.113.10"]}
