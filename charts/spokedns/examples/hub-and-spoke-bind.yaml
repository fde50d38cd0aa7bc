# A spoke behind the hub's firewall: BIND, by dynamic update, gets the firewall's address for every name, but for what is
# internal. Secret tsig holds the key of the update, as "secret".
webhook:
  image: {repository: registry.example.org/spokedns/webhook}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  externalDNS:
    sources: [ingress, service]
    txtOwnerId: spoke-1
  secrets:
    - {secretName: tsig, mountPath: /etc/tsig}
  config:
    names: {exclusive: true} # no team gets a name that another one has
    views:
      - name: public
        zones: [example.org]
        backend:
          rfc2136:
            servers: ["192.0.2.53:53"]
            tsig: {name: externaldns, secretFile: /etc/tsig/secret}
        rules:
          - {match: {ingressClasses: [nginx-internal]}, action: drop}
          - {action: rewrite, target: hub, evenWithoutAddress: true}
    targets:
      hub: {static: ["203.0.113.10"]}
