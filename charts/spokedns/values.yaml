global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  spokednsRegistry: ""

install:
  # Install external-dns with the webhook, which publishes this cluster's names.
  webhook: true
  # Install ipcontroller, which detects this site's public addresses.
  ipcontroller: false
  # Install corednsconfig, which makes every cluster forward the landscape's zones.
  corednsconfig: false
  # Install zonecontroller, for zones and records as objects.
  zonecontroller: false
  # Install a landscape's central DNS.
  centralDNS: false
  # Install name servers for public clients. Requires zonecontroller.
  publicDNS: false
  # Install name servers for internal clients. Requires zonecontroller.
  internalDNS: false

# Values of chart webhook (charts/webhook/README.md).
webhook: {}

# Values of chart ipcontroller (charts/ipcontroller/README.md).
ipcontroller: {}

# Values of chart corednsconfig (charts/corednsconfig/README.md).
corednsconfig: {}

# Values of chart zonecontroller (charts/zonecontroller/README.md).
zonecontroller: {}

# Values of chart central-dns (charts/central-dns/README.md).
centralDNS: {}

# Values of chart nameserver (charts/nameserver/README.md), for public clients.
publicDNS: {}

# Values of chart nameserver, for internal clients.
internalDNS: {}
