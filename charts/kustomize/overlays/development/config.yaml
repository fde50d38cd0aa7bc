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
    addresses: public # never a private address
    rules: # set the class of your public Ingresses, and your public Gateway
      - {match: {wildcard: true}, action: drop} # a wildcard needs a rule of its own before this one
      - {match: {ingressClasses: [public]}, action: rewrite, target: hub}
      - {match: {gateways: [network/external]}, action: rewrite, target: hub}
      - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: hub, keepAliases: true} # crd: DNSEndpoints
      - {action: drop}
targets:
  hub: {static: ["203.0.113.99"]} # or {wanIP: {}} for the address that ipcontroller detects
