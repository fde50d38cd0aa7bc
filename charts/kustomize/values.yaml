# "make generate" renders base/webhook.yaml from these values.
image: {repository: spokedns/webhook}
externalDNS:
  txtOwnerId: spoke-1
  annotationPrefix: external-dns.alpha.kubernetes.io/ # supported by every release of external-dns, for overlays with an older one
config:
  views:
    public:
      zones: [example.org]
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
    hub: {static: ["203.0.113.10"]}
secrets:
  - {secretName: tsig, mountPath: /etc/tsig}
