# A site whose public address changes. ipcontroller detects the address, and the webhook updates the names at Gandi within seconds.
# For a name without an Ingress, create a DNSEndpoint with the label dns: public. The source crd requires the CRD DNSEndpoint.
global: {spokednsRegistry: registry.example.org/spokedns}
install: {ipcontroller: true}
webhook:
  externalDNS:
    sources: [ingress, crd]   # add gateway-httproute if the Gateway API is installed
    managedRecordTypes: [A, AAAA, CNAME, MX, TXT]
    txtOwnerId: home
  secrets:
    - {secretName: gandi, mountPath: /etc/gandi}
  config:
    views:
      public:
        zones: [home.example.org]
        backend:
          gandi: {personalAccessTokenFile: /etc/gandi/token}
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {wildcard: true}, action: drop} # a wildcard needs a rule of its own before this one
          - {match: {ingressClasses: [public]}, action: rewrite, target: site}
          - {match: {gateways: [network/external]}, action: rewrite, target: site}
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: site, keepAliases: true} # crd: DNSEndpoints
          - {action: drop}
    targets:
      site: {wanIP: {}}
