# A spoke in AWS behind the hub's firewall: the public hosted zone gets the firewall's address for what is public, and the private hosted
# zone every name with its own address. The pod has a role of its own, and assumes the one of the hub's account.
webhook:
  image: {repository: registry.example.org/spokedns/webhook}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  identity:
    aws: {roleArn: "arn:aws:iam::111122223333:role/spokedns"}
  externalDNS:
    sources: [ingress, service]   # and gateway-httproute, where the Gateway API is installed
    txtOwnerId: spoke-1
    interval: 30s            # AWS grants an account five requests a second
  config:
    names: {exclusive: true} # no team gets a name that another one has
    views:
      - name: public
        zones: [example.org]
        backend:
          route53:
            zoneType: public
            roles: ["arn:aws:iam::444455556666:role/dns"]
        addresses: public # never a private address
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {ingressClasses: [public]}, action: rewrite, target: firewall, evenWithoutAddress: true}
          - {match: {gateways: [network/external]}, action: rewrite, target: firewall, evenWithoutAddress: true}
          # Services, and DNSEndpoints (crd), also those for TXT records:
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: firewall, evenWithoutAddress: true}
          - {action: drop}
      - name: internal
        zones: [example.org]
        backend:
          route53:
            zoneType: private
            roles: ["arn:aws:iam::444455556666:role/dns"]
        rules: [{action: keep}]
    targets:
      firewall: {static: ["203.0.113.10"]}
