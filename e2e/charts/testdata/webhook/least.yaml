# Only the required values.
image: {repository: registry.example.org/spokedns/webhook}
externalDNS: {txtOwnerId: spoke-1}
config:
  views:
    - name: public
      zones: [example.org]
      backend:
        rfc2136:
          servers: ["192.0.2.53:53"]
          tsig: {name: externaldns, secretFile: /etc/tsig/secret}
      rules:
        - {match: {ingressClasses: [nginx-internal]}, action: drop}
        - {action: rewrite, target: hub}
  targets:
    hub: {static: ["203.0.113.10"]}
secrets:
  - {secretName: tsig, mountPath: /etc/tsig}
