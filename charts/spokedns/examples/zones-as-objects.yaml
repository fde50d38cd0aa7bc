# Zones and records as objects (docs/zones.md), served by two BIND servers in the cluster. The DNSZones of the release's namespace select
# them by the label dns.spokedns.io/nameserver: RELEASE-public-dns, as in docs/examples/zones/first.yaml.
global: {spokednsRegistry: registry.example.org/spokedns}
install: {webhook: false, zonecontroller: true, publicDNS: true}
