# Split-horizon DNS without an internal DNS server. Public clients get the public names from BIND, with the firewall's address. Internal
# clients ask the pod's CoreDNS, which has all names with their own addresses, and forwards the zone's other names to BIND.
# The Secret tsig must have the TSIG key as "secret".
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS:
    # sources: [ingress, service, gateway-httproute]   # if the Gateway API is installed
    txtOwnerId: spoke-1
  config:
    views:
      public:
        zones: [example.org]
        backend:
          rfc2136: {servers: ["192.0.2.53:53"], tsig: {name: externaldns}, secretName: tsig}
        addresses: public # never a private address
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {wildcard: true}, action: drop} # a wildcard needs a rule of its own before this one
          - {match: {ingressClasses: [public]}, action: rewrite, target: firewall, evenWithoutAddress: true}
          - {match: {gateways: [network/external]}, action: rewrite, target: firewall, evenWithoutAddress: true}
          # Services and DNSEndpoints (source crd). TXT and MX records must also be in externalDNS.managedRecordTypes.
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: firewall,
             keepAliases: true, evenWithoutAddress: true}
          - {action: drop}
      internal:
        zones: [example.org]
        backend:
          coredns: {forward: [192.0.2.53]}
    targets:
      firewall: {static: ["203.0.113.10"]}
