# A spoke in Google Cloud behind the hub's firewall. The public zone has the public names, with the firewall's address. The private zone
# has all names, with their own addresses. The zones are in the hub's projects, and the pod authenticates with workload identity.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  identity: {google: {serviceAccount: spokedns@dns-public-1234.iam.gserviceaccount.com}}
  externalDNS: {txtOwnerId: spoke-1}
  zones: [example.org]
  backend:
    clouddns: {visibility: public, projects: [dns-public-1234]}
  customIP: 203.0.113.10
  publish: # nothing else is public
    - {ingressClasses: [public]}
    - {gateways: [network/external]} # with the source gateway-httproute in externalDNS.sources
    - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints, with the source crd
  config:
    views:
      internal:
        backend:
          clouddns: {visibility: private, projects: [hub-network-1234]}
