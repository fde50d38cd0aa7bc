dryRun: true
log: {level: debug}
externalDNS:                 # must match the flags of external-dns in base/webhook.yaml
  txtOwnerID: spoke-1
  txtPrefix: _owner-%{record_type}.
  txtWildcardReplacement: any
views:
  - name: public
    zones: [dev.example.org]
    backend:
      rfc2136:
        servers: ["192.0.2.53:53"]
        tsig: {name: externaldns, secretFile: /etc/tsig/secret}
    customIP: 203.0.113.99 # or wan for the site's changing address
    publish: # nothing else is public
      - {ingressClasses: [public]}
      - {gateways: [network/external]}
      - {kinds: [service, crd], labels: {dns: public}} # crd: DNSEndpoints
