# A spoke in AWS behind the hub's firewall. The public hosted zone has the public names, with the firewall's address. The private hosted
# zone has all names, with their own addresses. The pod has its own role, and assumes a role in the hub's account.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  identity: {aws: {roleArn: "arn:aws:iam::111122223333:role/spokedns"}}
  externalDNS: {txtOwnerId: spoke-1}
  zones: [example.org]
  backend:
    route53: {zoneType: public, roles: ["arn:aws:iam::444455556666:role/dns"]}
  customIP: 203.0.113.10
  publish: # nothing else is public
    - {ingressClasses: [public]}
    - {gateways: [network/external]} # with the source gateway-httproute in externalDNS.sources
    - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints, with the source crd
  config:
    views:
      internal:
        backend:
          route53: {zoneType: private, roles: ["arn:aws:iam::444455556666:role/dns"]}
