# Shared zones, and zones with common parents.
landscape:
  zones: [openmcp.cluster, 10.in-addr.arpa]
  removedZones: [18.172.in-addr.arpa, lab.example, files.example, 8.b.d.0.1.0.0.2.ip6.arpa]
  sharedZones: [all.openmcp.cluster, all.us.openmcp.cluster]
  clusters:
    - {name: a, zones: [a.west.eu.openmcp.cluster, 1.0.10.in-addr.arpa]}
    - {name: b, zones: [b.west.eu.openmcp.cluster, 2.0.10.in-addr.arpa]}
    - {name: c, zones: [c.east.eu.openmcp.cluster]}
    - {name: d, zones: [d.us.openmcp.cluster]}
setup: {image: {repository: registry.example.org/spokedns/corednsconfig}}
