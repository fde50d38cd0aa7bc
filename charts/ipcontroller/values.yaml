# This chart runs ipcontroller, which detects the site's public addresses and stores them in a ConfigMap (docs/wan-ip.md). In the chart
# spokedns, these values go below the key ipcontroller. Paths such as docs/install.md are pages of the manual.

global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  spokednsRegistry: ""
  # Secrets with registry credentials for all pods, in addition to each chart's imagePullSecrets, such as [{name: registry}].
  imagePullSecrets: []

# Name of the release's objects. Default: RELEASE-CHART.
fullnameOverride: ""

image:
  # Image repository. Default: ipcontroller in global.spokednsRegistry.
  repository: ""
  # Tag of the image. Default: the chart's appVersion.
  tag: ""
  # Image digest, which overrides the tag.
  digest: ""
  # Image pull policy.
  pullPolicy: IfNotPresent

# Secrets with registry credentials.
imagePullSecrets: []

# Number of replicas. One leads, the others are on standby. Default: 2, or 1 with hostNetwork, where each replica needs a node of its own.
replicas: null

# ConfigMap for the addresses, in the release's namespace.
configMap: spokedns-wan-ip

# Lease for leader election.
lease: spokedns-ipcontroller

ipv4:
  # How the IPv4 address is detected. echo asks address providers on the Internet, service reads the status of a Service, node reads the
  # nodes' ExternalIP, interface reads a network interface, and static uses ipv4.address.
  mode: echo
  # Address providers for mode echo, as PROVIDER[/NAME]=URL. Default: Cloudflare, Google, Cisco, Amazon and ipify.
  sources: []
  # Network interface or source address of the queries to address providers, which selects one of several Internet connections. Those of
  # the node require hostNetwork.
  bind: ""
  # The address, in mode static.
  address: ""
  # The Service as NAMESPACE/NAME, in mode service.
  service: ""
  # The network interface, in mode interface. Requires hostNetwork.
  interface: ""
  # In mode interface, use only addresses in this network, given in CIDR notation.
  within: ""

ipv6:
  # How the IPv6 address is detected. The modes of IPv4 work here, too. The mode prefix detects the site's prefix, and appends hostId.
  mode: "off"
  # Address providers for modes echo and prefix, as PROVIDER[/NAME]=URL. Default: as for IPv4.
  sources: []
  # As ipv4.bind.
  bind: ""
  # The address, in mode static.
  address: ""
  # The Service as NAMESPACE/NAME, in mode service.
  service: ""
  # The network interface, in mode interface. In mode prefix, it provides the prefix instead of the address providers. Requires
  # hostNetwork.
  interface: ""
  # Use only those addresses of the interface that are in this network, given in CIDR notation.
  within: ""
  # Length of the site's prefix in bits. In every mode, it is stored with the address for targets with hostPart.
  prefixBits: 64
  # In mode prefix, the part of the address that follows the prefix, such as ::53.
  hostId: ""

# Number of address providers that must report the same address before it is used.
need: 3

# Router to query for the site's IPv4 address: natpmp://ADDRESS, upnp+http://ADDRESS:PORT/PATH or ssdp://ADDRESS:1900. Default: none.
router: ""

# Further Internet connections by name, such as {lte: {ipv4: {bind: wwan0}}}. Each gets a Deployment, and a ConfigMap with -NAME appended
# (docs/wan-ip.md). A line has its own ipv4, ipv6, need, router, names, updateURLs and port, by default the next one. It can also replace
# hostNetwork, replicas, nodeSelector, tolerations, affinity, podLabels, podAnnotations and extraArgs.
lines: {}

# Host names that should resolve to the site's addresses, such as home.example.org. The web page and /raw show whether they do.
names: []

# Name servers that are each queried for all of these names, as ADDRESS or ADDRESS:PORT. Default: the pod's resolver.
nameServers: []

# URLs to call when an address changes, such as [{secretName: duckdns}]. Each is the key url of a Secret. With post, a text is posted to
# it. Both can have the placeholders {ipv4} and {ipv6}. With refresh, such as 12h, 6d or never, you choose after what time an unchanged
# address is sent again. The default depends on the service (docs/wan-ip.md).
updateURLs: []

# Serve the web page and /raw to all clients, without a login. A service.type other than ClusterIP also does that. Default: only to users
# who can forward a port to the pod.
openPages: false

# Use the node's network, for modes that read its interfaces. Pod security "restricted" forbids this.
hostNetwork: false

# Port of the pod for its page, metrics and health checks. With hostNetwork, no other program on the node may use it.
port: 8080

# Additional flags.
extraArgs: []

# Environment variables. HTTPS_PROXY only applies to updateURLs, because detection would find the proxy's address.
env: []

# Log level.
logLevel: info

# Log format.
logFormat: text

# CPU and memory.
resources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {memory: 128Mi}

serviceAccount:
  # Create the ServiceAccount. Otherwise, one with the given name must exist.
  create: true
  # Name of the ServiceAccount. Default: as for the other objects.
  name: ""
  # Annotations of the ServiceAccount.
  annotations: {}

rbac:
  # Create the RBAC objects. Otherwise, see docs/kubernetes.md.
  create: true

service:
  # Create a Service for metrics, and with openPages for the web page and /raw.
  enabled: true
  # Type of the Service.
  type: ClusterIP
  # Port of the Service.
  port: 8080
  # Additional ports for the same page, such as 443 beside 80. All use plain HTTP.
  extraPorts: []
  # Annotations of the Service.
  annotations: {}

# Additional labels of the pods.
podLabels: {}

# Annotations of the pods.
podAnnotations: {}

# Security context of the pods, besides what pod security "restricted" requires.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532

# PriorityClass of the pods. For a system class, the chart creates the ResourceQuota that GKE requires.
priorityClassName: ""

# Node selector of the pods.
nodeSelector: {}

# Tolerations of the pods.
tolerations: []

# Affinity of the pods. Default: on different nodes, if possible.
affinity: {}

podDisruptionBudget:
  # Create a PodDisruptionBudget, so that node drains stop one pod at a time.
  enabled: false

networkPolicy:
  # Create a NetworkPolicy that exposes only the page, metrics and probes.
  enabled: true
  # Clients that may connect to the pods. Default: every pod in the cluster if service.type is ClusterIP, and otherwise all clients.
  from: []
  egress:
    # Allow outgoing connections only to name servers, the API server, the default address providers (HTTPS, DNS over TLS,
    # STUN) and updateURLs at port 443.
    enabled: false
    # Ports at which the pods reach the API server.
    apiServerPorts: [443, 6443]
    # Additional egress rules, such as for the router, a proxy, or URLs at other ports.
    extra: []

serviceMonitor:
  # Create a ServiceMonitor. Requires the Prometheus operator's CRDs.
  enabled: false
  # Labels by which Prometheus selects it.
  labels: {}
  # Scrape interval.
  interval: 30s
  # Scrape timeout. Default: Prometheus's own.
  scrapeTimeout: ""

prometheusRule:
  # Create a PrometheusRule with alerts. Requires the Prometheus operator's CRDs.
  enabled: false
  # Labels by which Prometheus selects it.
  labels: {}
  # Additional labels of every alert.
  alertLabels: {}
  # URL of the runbooks. {alert} is replaced with the alert's name; without it, the name is appended. Empty: no links.
  runbookURL: https://github.com/spokedns/spokedns/blob/main/docs/runbooks/{alert}.md

dashboard:
  # Create a ConfigMap with a dashboard for Grafana's sidecar.
  enabled: false
  # Labels by which the sidecar selects it.
  labels:
    grafana_dashboard: "1"
  # Annotations for the sidecar, such as grafana_folder.
  annotations: {}
