# This chart runs zonecontroller, which creates zones and records on name servers from DNSZone and DNSRecord objects (docs/zones.md). In
# the chart spokedns, these values go below the key zonecontroller. Paths such as docs/install.md are pages of the manual.

global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  spokednsRegistry: ""
  # Secrets with registry credentials for all pods, in addition to each chart's imagePullSecrets, such as [{name: registry}].
  imagePullSecrets: []

# Name of the release's objects. Default: RELEASE-CHART.
fullnameOverride: ""

image:
  # Image repository. Default: zonecontroller in global.spokednsRegistry.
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

# Namespaces of DNSServers and the Secrets with their keys. zonecontroller can read every Secret there. Default: the release's.
serverNamespaces: []

# Secrets in those namespaces whose control keys zonecontroller replaces regularly (rotateAfter of a DNSServer). It may update no other
# Secrets.
rotatedSecrets: []

removal:
  # Before zonecontroller is uninstalled or turned off, remove its finalizers, so that you can delete DNSZones and DNSServers later.
  # Published records always stay.
  enabled: true

# Lease for leader election.
lease: spokedns-zonecontroller

# Number of zones that are synchronized at the same time.
parallel: 16

# Interval between queries for a zone's serial. A server that has lost a zone is detected within this time.
poll: 2s

# Interval between checks of a server and its Secrets. A new key is used within this time.
probe: 10s

transfer:
  # TCP and UDP port of the leader, from which servers transfer new zones.
  port: 8053
  # Address at which servers reach this port, as HOST or HOST:PORT. Default: the pod's.
  advertise: ""

# Use the nodes' network, for servers outside the cluster that can reach nodes but not pods. Pod security "restricted" forbids this.
hostNetwork: false

# Port of the pod for metrics and health checks. With hostNetwork, no other program on the node may use it.
port: 8080

# Additional flags.
extraArgs: []

# Environment variables.
env: []

# Log level.
logLevel: info

# Log format.
logFormat: text

# CPU and memory of each pod.
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}

serviceAccount:
  # Create the ServiceAccount. Otherwise, one with the given name must exist.
  create: true
  # Name of the ServiceAccount. Default: as for the other objects.
  name: ""
  # Annotations of the ServiceAccount.
  annotations: {}

rbac:
  # Create the RBAC objects.
  create: true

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
  # Create a NetworkPolicy that exposes only metrics, probes and zone transfers.
  enabled: true
  # Who may read metrics. Default: every pod in the cluster.
  metricsFrom: []
  # Servers that may transfer zones. Default: all; they need the key.
  serversFrom: []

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
