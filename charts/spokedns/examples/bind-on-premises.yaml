# Two BIND primaries on premises, which accept dynamic updates over TLS. The Secret tsig must have the TSIG key as "secret", and the
# Secret dns-ca the certificate of the servers' CA as "ca.crt".
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS:
    # sources: [ingress, service, gateway-httproute]   # if the Gateway API is installed
    txtOwnerId: datacenter-1
  secrets:
    - {secretName: tsig, mountPath: /etc/tsig}
    - {secretName: dns-ca, mountPath: /etc/dns}
  config:
    views:
      public:
        zones: [example.org]
        backend:
          rfc2136:
            servers: ["ns1.example.org:853", "ns2.example.org:853"]
            tsig: {name: externaldns, secretFile: /etc/tsig/secret}
            tls: {enabled: true, caFile: /etc/dns/ca.crt}
        addresses: public # never a private address
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {wildcard: true}, action: drop} # a wildcard needs a rule of its own before this one
          - {match: {ingressClasses: [public]}, action: rewrite, target: edge, evenWithoutAddress: true}
          - {match: {gateways: [network/external]}, action: rewrite, target: edge, evenWithoutAddress: true}
          # Services and DNSEndpoints (source crd). TXT and MX records must also be in externalDNS.managedRecordTypes.
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: edge,
             keepAliases: true, evenWithoutAddress: true}
          - {action: drop}
    targets:
      edge: {static: ["203.0.113.10", "2001:db8::10"]}
