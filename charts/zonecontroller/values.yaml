global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  # @schema {pattern: "^([^:/@\\s]+(:[0-9]+)?(/[^:@\\s]*)?)?$"}
  spokednsRegistry: ""

# Name of the release's objects. Default: RELEASE-CHART.
# @schema {maxLength: 45}
fullnameOverride: ""

image:
  # Image repository. Default: zonecontroller in global.spokednsRegistry.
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

# Namespaces of DNSServers and the Secrets with their keys. zonecontroller can read every Secret there. Default: the release's.
# @schema {uniqueItems: true, items: {type: string, pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"}}
serverNamespaces: []

# Secrets there whose control keys are rotated (rotateAfter of a DNSServer). zonecontroller can update no others.
# @schema {uniqueItems: true, items: {type: string, pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}}
rotatedSecrets: []

removal:
  # Before uninstalling, remove zonecontroller's finalizers, so that you can delete DNSZones and DNSServers later. Published records always
  # stay.
  enabled: true

# Lease for leader election.
# @schema {pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}
lease: spokedns-zonecontroller

# Zones synchronized at once.
# @schema {minimum: 1}
parallel: 16

# Interval between queries for a zone's serial. A lost zone is detected within it.
# @schema {pattern: "^([0-9]+(ms|s|m|h))+$"}
poll: 2s

# Interval between checks of a server and its Secrets. A new key is used within it.
# @schema {pattern: "^([0-9]+(ms|s|m|h))+$"}
probe: 10s

transfer:
  # TCP and UDP port of the leader, from which servers transfer new zones.
  # @schema {minimum: 1, maximum: 65535}
  port: 8053
  # Address at which servers reach this port, as HOST or HOST:PORT. Default: the pod's.
  advertise: ""

# Use the nodes' network, for servers outside the cluster that can reach nodes but not pods. Pod security "restricted" forbids this.
hostNetwork: false

# Additional flags.
# @schema {items: {type: string, pattern: "^--"}}
extraArgs: []

# Environment variables.
# @schema {kubernetes: "[]EnvVar"}
env: []

# Log level.
# @schema {enum: [debug, info, warn, error]}
logLevel: info

# Log format.
# @schema {enum: [text, json]}
logFormat: text

# CPU and memory of each pod.
# @schema {kubernetes: ResourceRequirements}
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}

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
  # Create the RBAC objects.
  create: true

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
  # Create a NetworkPolicy that exposes only metrics, probes and zone transfers.
  enabled: true
  # Who may read metrics. Default: every pod in the cluster.
  # @schema {kubernetes: "[]NetworkPolicyPeer"}
  metricsFrom: []
  # Servers that may transfer zones. Default: all; they need the key.
  # @schema {kubernetes: "[]NetworkPolicyPeer"}
  serversFrom: []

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
