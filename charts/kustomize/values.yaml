# "make generate" renders base/webhook.yaml from these values.
image: {repository: spokedns/webhook}
externalDNS:
  txtOwnerId: spoke-1
  annotationPrefix: external-dns.alpha.kubernetes.io/ # supported by every release of external-dns, for overlays with an older one
zones: [example.org]
backend: {rfc2136: {servers: ["192.0.2.53:53"], tsig: {name: externaldns, secretFile: /etc/tsig/secret}}}
customIP: 203.0.113.10
publish: # nothing else is public
  - {ingressClasses: [public]}
  - {gateways: [network/external]} # with the source gateway-httproute in externalDNS.sources
  - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints, with the source crd
secrets:
  - {secretName: tsig, mountPath: /etc/tsig}
