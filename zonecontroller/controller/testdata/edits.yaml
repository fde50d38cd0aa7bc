# The working setup of TestEditsKeepAllProperties. example.org has a primary, a secondary, and a secondary with a catalog zone.
# team.example has a second primary, and the internal example.org has only one server.
- kind: DNSServer
  namespace: dns
  name: first
  fields:
    metadata: {labels: {site: hub}}
    spec:
      address: 192.0.2.1
      role: Primary
      tsig: {name: tsig}
      control: {rndc: {address: "192.0.2.1:953", key: {name: rndc}}}
      allowedNamespaces: [team]
      zoneNames: [{namespaces: [team], names: [team.example]}]
- kind: DNSServer
  namespace: dns
  name: second
  fields:
    metadata: {labels: {site: hub}}
    spec:
      address: "192.0.2.2:53"
      transferAddress: 192.0.2.2
      role: Secondary
      control: {rndc: {address: "192.0.2.2:953", key: {name: rndc}}}
      allowedNamespaces: [team]
- kind: DNSServer
  namespace: dns
  name: follower
  fields:
    metadata: {labels: {site: hub}}
    spec: {address: 192.0.2.3, role: Secondary, control: {catalog: {zone: catalog.example}}, allowedNamespaces: [team]}
- kind: DNSServer
  namespace: dns
  name: inner
  fields:
    metadata: {labels: {site: office}}
    spec: {address: 192.0.2.4, role: Primary, tsig: {name: tsig}, control: {knot: {socket: /run/inner}}, allowedNamespaces: [team]}
- kind: DNSZone
  namespace: dns
  name: public
  fields:
    spec:
      zoneName: example.org
      soa: {primaryNS: ns1.example.org, adminEmail: admin@example.org, serial: 7, refresh: 3600, retry: 600, expire: 604800, negativeTTL: 60, ttl: 60}
      ttl: 300
      nameServers: [{hostname: ns1.example.org, ipv4Addresses: [192.0.2.53], ipv6Addresses: ["2001:db8::53"], ttl: 60}]
      serverSelector: {matchLabels: {site: hub}}
      dnssecPolicy: default
      allowTransfer: [192.0.2.60]
      alsoNotify: [192.0.2.60]
      updateKeys: [{name: cert-manager, names: [_acme-challenge], subdomains: [lab], types: [TXT], transfer: true}]
      recordsFrom: [{selector: {matchLabels: {dns: public}, matchExpressions: [{key: stage, operator: In, values: [live]}]}}]
      recordNamespaces: [team]
      recordNames: [{namespaces: [team], names: [app]}]
      sharedNames: [{namespaces: [team], names: [app], types: [TXT]}]
      childNamespaces: [team]
      orphanAfter: 1h
- kind: DNSZone
  namespace: dns
  name: internal
  fields:
    spec:
      zoneName: example.org
      soa: {primaryNS: ns1.example.net, adminEmail: admin@example.org}
      nameServers: [{hostname: ns1.example.net}]
      serverSelector: {matchLabels: {site: office}}
- kind: DNSZone
  namespace: team
  name: own
  fields:
    spec:
      zoneName: team.example
      soa: {primaryNS: ns1.example.net, adminEmail: admin@example.org}
      nameServers: [{hostname: ns1.example.net}]
      serverSelector: {matchExpressions: [{key: site, operator: In, values: [hub, office]}]}
      deletionPolicy: Retain
- kind: DNSRecord
  namespace: dns
  name: wiki
  fields:
    spec: {zone: {name: internal}, name: wiki, type: CNAME, values: [host.example.net.], ttl: 60}
- kind: DNSRecord
  namespace: team
  name: app
  fields:
    spec: {zone: {name: public, namespace: dns}, name: app, type: A, values: [203.0.113.5]}
- kind: DNSRecord
  namespace: dns
  name: chosen
  fields:
    metadata: {labels: {dns: public, stage: live}}
    spec: {name: chosen, type: A, values: [203.0.113.6]}
