# A spoke in AWS behind the hub's firewall. The public hosted zone has the public names, with the firewall's address. The private hosted
# zone has all names, with their own addresses. The pod has its own role, and assumes a role in the hub's account.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  identity:
    aws: {roleArn: "arn:aws:iam::111122223333:role/spokedns"}
  externalDNS:
    # sources: [ingress, service, gateway-httproute]   # if the Gateway API is installed
    txtOwnerId: spoke-1
  config:
    views: # by name, so that the files in environments/ can change single settings
      public:
        zones: [example.org]
        backend:
          route53:
            zoneType: public
            roles: ["arn:aws:iam::444455556666:role/dns"]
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
          route53:
            zoneType: private
            roles: ["arn:aws:iam::444455556666:role/dns"]
        rules: [{action: keep}]
    targets:
      firewall: {static: ["203.0.113.10"]}
