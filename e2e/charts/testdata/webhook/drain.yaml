# A release that is drained before it is uninstalled.
image: {repository: registry.example.org/spokedns/webhook}
drain: true
externalDNS:
  txtOwnerId: spoke-1
  sources: [service]
  labelFilter: public=yes
  policy: upsert-only
  interval: 1h
  events: true
  extraArgs: [--source=unstructured, --policy=sync, --once, --domain-filter=example.org]
config:
  views:
    - name: public
      zones: [example.org]
      backend: {rfc2136: {servers: ["192.0.2.53:53"]}}
      rules: [{action: keep}]
  rails: {maxDeleteShare: 0.1, maxDeleteMin: 5}
