# A spoke behind the hub's firewall. The webhook sends the public names to BIND, with the firewall's address.
# The Secret tsig must have the TSIG key as "secret".
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS:
    # sources: [ingress, service, gateway-httproute]   # if the Gateway API is installed
    txtOwnerId: spoke-1
  secrets:
    - {secretName: tsig, mountPath: /etc/tsig}
  config:
    views: # by name, so that the files in environments/ can change single settings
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
    targets:
      hub: {static: ["203.0.113.10"]}
