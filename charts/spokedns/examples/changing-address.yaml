# A site whose public address changes. ipcontroller detects the address, and the webhook updates the names at Gandi within seconds.
# For a name without an Ingress, create a DNSEndpoint with the label dns: public. The source crd requires the CRD DNSEndpoint.
global: {spokednsRegistry: registry.example.org/spokedns}
install: {ipcontroller: true}
webhook:
  externalDNS:
    sources: [ingress, crd] # add gateway-httproute if the Gateway API is installed
    managedRecordTypes: [A, AAAA, CNAME, MX, TXT]
    txtOwnerId: home
  zones: [home.example.org]
  backend: {gandi: {secretName: gandi}}
  customIP: site
  publish: # nothing else is public
    - {ingressClasses: [public]}
    - {gateways: [network/external]}
    - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints
  config:
    targets: {site: {wanIP: {}}} # all addresses that ipcontroller detects
