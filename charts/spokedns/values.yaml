# The chart spokedns installs any combination of the programs. Select them below install, and configure each below its own key. Complete
# values files are in the folder examples. Paths such as docs/install.md are pages of the manual.

global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  spokednsRegistry: ""
  # Secrets with registry credentials for all pods, in addition to each chart's imagePullSecrets, such as [{name: registry}].
  imagePullSecrets: []

install:
  # Install external-dns with the webhook, which publishes this cluster's names.
  webhook: true
  # Install ipcontroller, which detects this site's public addresses.
  ipcontroller: false
  # Install corednsconfig, which makes the DNS of each cluster forward queries for the names of other clusters to the central DNS.
  corednsconfig: false
  # Install zonecontroller, which creates zones and records on name servers from DNSZone and DNSRecord objects.
  zonecontroller: false
  # Install the central DNS (CoreDNS and etcd), through which several clusters resolve each other's names (docs/landscape.md).
  centralDNS: false
  # Install BIND name servers for public clients. Requires zonecontroller.
  publicDNS: false
  # Install BIND name servers for internal clients. Requires zonecontroller.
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
