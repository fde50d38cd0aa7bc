global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  # @schema {pattern: "^([^:/@\\s]+(:[0-9]+)?(/[^:@\\s]*)?)?$"}
  spokednsRegistry: ""

# Name of the release's objects. Default: RELEASE-CHART.
# @schema {maxLength: 50}
fullnameOverride: ""

image:
  # Image repository. Default: ipcontroller in global.spokednsRegistry.
  repository: ""
  # Tag of the image. Default: the chart's appVersion.
  tag: ""
  # Image digest, which overrides the tag.
  # @schema {pattern: "^(sha256:[0-9a-f]{64})?$"}
  digest: ""
  # Image pull policy.
  # @schema {enum: [Always, IfNotPresent, Never]}
  pullPolicy: IfNotPresent

# Secrets with registry credentials.
# @schema {kubernetes: "[]LocalObjectReference"}
imagePullSecrets: []

# Number of replicas. One leads, the others are on standby.
# @schema {minimum: 1, maximum: 10}
replicas: 2

# ConfigMap for the addresses, in the release's namespace.
# @schema {pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}
configMap: spokedns-wan-ip

# Lease for leader election.
# @schema {pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}
lease: spokedns-ipcontroller

ipv4:
  # How the IPv4 address is detected: echo queries address providers, service reads a Service's status, and node the nodes' ExternalIP.
  # @schema {enum: [echo, service, node, interface, static, "off"]}
  mode: echo
  # Address providers for mode echo, as PROVIDER[/NAME]=URL. Default: Cloudflare, Google, Cisco, Amazon and ipify.
  # @schema {items: {type: string, pattern: "^[^=]+=[a-z+]+://.+"}}
  sources: []
  # The address, in mode static.
  # @schema {pattern: "^([0-9]{1,3}(\\.[0-9]{1,3}){3})?$"}
  address: ""
  # The Service as NAMESPACE/NAME, in mode service.
  # @schema {pattern: "^([a-z0-9-]+/[a-z0-9-]+)?$"}
  service: ""
  # The network interface, in mode interface. Requires hostNetwork.
  interface: ""
  # Only addresses of the interface in this prefix.
  within: ""

ipv6:
  # How the IPv6 address is detected: as for IPv4, or prefix (the site's prefix with hostId).
  # @schema {enum: [echo, service, node, interface, prefix, static, "off"]}
  mode: "off"
  # Address providers for modes echo and prefix, as PROVIDER[/NAME]=URL. Default: as for IPv4.
  # @schema {items: {type: string, pattern: "^[^=]+=[a-z+]+://.+"}}
  sources: []
  # The address, in mode static.
  # @schema {pattern: "^([0-9a-fA-F:]*:[0-9a-fA-F:.]*)?$"}
  address: ""
  # The Service as NAMESPACE/NAME, in mode service.
  # @schema {pattern: "^([a-z0-9-]+/[a-z0-9-]+)?$"}
  service: ""
  # The network interface, in mode interface. In mode prefix, it provides the prefix instead of the address providers. Requires
  # hostNetwork.
  interface: ""
  # Only addresses of the interface in this prefix.
  within: ""
  # Length of the prefix in bits, in mode prefix.
  # @schema {minimum: 1, maximum: 127}
  prefixBits: 64
  # Lower bits of the address, after the prefix, in mode prefix: ::53
  # @schema {pattern: "^(::[0-9a-fA-F:]+)?$"}
  hostId: ""

# Providers that have to agree on an address.
# @schema {minimum: 1}
need: 3

# Router to query for the site's IPv4 address: natpmp://ADDRESS, upnp+http://ADDRESS:PORT/PATH or ssdp://ADDRESS:1900. Default: none.
# @schema {pattern: "^((natpmp|upnp\\+http|ssdp)://.+)?$"}
router: ""

# Names that should have the site's addresses, such as home.example.org: the page and /raw show whether they do.
# @schema {items: {type: string, pattern: "^[a-zA-Z0-9]([-a-zA-Z0-9.]*[a-zA-Z0-9])?$"}}
names: []

# Name servers to query for these names, as ADDRESS or ADDRESS:PORT; each is queried for all. Default: the pod's own.
# @schema {items: {type: string, pattern: "^[0-9a-fA-F:.\\[\\]]+$"}}
nameServers: []

# Use the node's network, for modes that read its interfaces. Pod security "restricted" forbids this.
hostNetwork: false

# Additional flags.
# @schema {items: {type: string, pattern: "^--"}}
extraArgs: []

# Environment variables. HTTPS_PROXY has no effect, because the proxy's address would be detected.
# @schema {kubernetes: "[]EnvVar"}
env: []

# Log level.
# @schema {enum: [debug, info, warn, error]}
logLevel: info

# Log format.
# @schema {enum: [text, json]}
logFormat: text

# CPU and memory.
# @schema {kubernetes: ResourceRequirements}
resources:
  requests: {cpu: 10m, memory: 32Mi}
  limits: {memory: 128Mi}

serviceAccount:
  # Create the ServiceAccount. Otherwise, one with the given name must exist.
  create: true
  # Name of the ServiceAccount. Default: as for the other objects.
  # @schema {maxLength: 253}
  name: ""
  # Annotations of the ServiceAccount.
  # @schema {additionalProperties: {type: string}}
  annotations: {}

rbac:
  # Create the RBAC objects. Otherwise, see docs/wan-ip.md.
  create: true

service:
  # Create a Service for the web page, /raw and metrics.
  enabled: true
  # Type of the Service.
  # @schema {enum: [ClusterIP, NodePort, LoadBalancer]}
  type: ClusterIP
  # Port of the Service.
  # @schema {minimum: 1, maximum: 65535}
  port: 8080
  # Additional ports for the same page, such as 443 beside 80. All use plain HTTP.
  # @schema {uniqueItems: true, items: {type: integer, minimum: 1, maximum: 65535}}
  extraPorts: []
  # Annotations of the Service.
  # @schema {additionalProperties: {type: string}}
  annotations: {}

# Additional labels of the pods.
# @schema {additionalProperties: {type: string}}
podLabels: {}

# Annotations of the pods.
# @schema {additionalProperties: {type: string}}
podAnnotations: {}

# Security context of the pods, besides what pod security "restricted" requires.
# @schema {kubernetes: PodSecurityContext}
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532

# PriorityClass of the pods.
priorityClassName: ""

# Node selector of the pods.
# @schema {additionalProperties: {type: string}}
nodeSelector: {}

# Tolerations of the pods.
# @schema {kubernetes: "[]Toleration"}
tolerations: []

# Affinity of the pods. Default: on different nodes, if possible.
# @schema {kubernetes: Affinity}
affinity: {}

podDisruptionBudget:
  # Create a PodDisruptionBudget, so that node drains stop one pod at a time.
  enabled: true

networkPolicy:
  # Create a NetworkPolicy that exposes only the page, metrics and probes.
  enabled: true
  # Who may connect to it. Default: every pod in the cluster; with another service.type than ClusterIP, all clients.
  # @schema {kubernetes: "[]NetworkPolicyPeer"}
  from: []
  egress:
    # Allow outgoing connections only to name servers, the API server and the default address providers (HTTPS, DNS over TLS,
    # STUN).
    enabled: false
    # Ports at which the pods reach the API server.
    # @schema {minItems: 1, items: {type: integer, minimum: 1, maximum: 65535}}
    apiServerPorts: [443, 6443]
    # Additional egress rules, such as for the router or other address providers.
    # @schema {kubernetes: "[]NetworkPolicyEgressRule"}
    extra: []

serviceMonitor:
  # Create a ServiceMonitor. Requires the Prometheus operator's CRDs.
  enabled: false
  # Labels by which Prometheus selects it.
  # @schema {additionalProperties: {type: string}}
  labels: {}
  # Scrape interval.
  # @schema {pattern: "^([0-9]+(ms|s|m|h))+$"}
  interval: 30s
  # Scrape timeout. Default: Prometheus's own.
  # @schema {pattern: "^([0-9]+(ms|s|m|h))*$"}
  scrapeTimeout: ""

prometheusRule:
  # Create a PrometheusRule with alerts. Requires the Prometheus operator's CRDs.
  enabled: false
  # Labels by which Prometheus selects it.
  # @schema {additionalProperties: {type: string}}
  labels: {}
  # Additional labels of every alert.
  # @schema {additionalProperties: {type: string}}
  alertLabels: {}
  # URL of the runbooks. {alert} is replaced with the alert's name; without it, the name is appended. Empty: no links.
  # @schema {pattern: "^(https?://.*)?$"}
  runbookURL: https://github.com/spokedns/spokedns/blob/main/docs/runbooks/{alert}.md

dashboard:
  # Create a ConfigMap with a dashboard for Grafana's sidecar.
  enabled: false
  # Labels by which the sidecar selects it.
  # @schema {additionalProperties: {type: string}}
  labels:
    grafana_dashboard: "1"
  # Annotations for the sidecar, such as grafana_folder.
  # @schema {additionalProperties: {type: string}}
  annotations: {}
