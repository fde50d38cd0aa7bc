# Only the required values, also for an upgrade from the other files.
landscape:
  zones: [openmcp.cluster]
  removedZones: [18.172.in-addr.arpa, lab.example, files.example, 10.in-addr.arpa, 8.b.d.0.1.0.0.2.ip6.arpa]
setup: {image: {repository: registry.example.org/spokedns/corednsconfig}}
