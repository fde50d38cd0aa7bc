# A webhook that detects the site's address itself, and a DNS server on a custom port.
image: {repository: registry.example.org/spokedns/webhook}
externalDNS: {txtOwnerId: spoke-1}
config:
  views:
    - name: public
      zones: [example.org]
      backend:
        rfc2136: {servers: ["[2001:db8::53]:5353"], tsig: {name: externaldns, secretFile: /etc/tsig/secret}}
      rules: [{action: rewrite, target: site}]
  targets:
    site: {wanIP: {detect: {}}}
secrets: [{secretName: tsig, mountPath: /etc/tsig}]
networkPolicy: {egress: {enabled: true}}
