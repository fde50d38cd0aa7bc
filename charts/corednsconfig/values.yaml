global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  # @schema {pattern: "^([^:/@\\s]+(:[0-9]+)?(/[^:@\\s]*)?)?$"}
  spokednsRegistry: ""

# Name of the release's objects. Default: RELEASE-CHART.
# @schema {maxLength: 45}
fullnameOverride: ""

image:
  # Image repository. Default: corednsconfig in global.spokednsRegistry.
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

# Where corednsconfig finds clusters. With ClusterAPI and OpenMCP, it can read Secrets in all namespaces, because their kubeconfigs are
# there.
# @schema {minItems: 1, uniqueItems: true, items: {type: string, enum: [Local, Kubeconfig, ClusterAPI, OpenMCP]}}
sources: [Local, Kubeconfig]

# Existing namespace of the kubeconfigs, and of Secrets that are copied into clusters. corednsconfig can read every Secret there,
# so use a separate namespace. Default: the release's.
# @schema {pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$", maxLength: 63}
secretsNamespace: ""

# Let clusters join the central DNS in this namespace (docs/landscape.md). corednsconfig then has the key of etcd's CA. The chart spokedns
# also creates the DNSForwarding "landscape" for that; otherwise, add one to forwardings.
join: false

# In the chart spokedns: fields that override the spec of that DNSForwarding, such as mode or clusterSelector.
# @schema {type: object}
joinForwarding: {}

# In the chart spokedns: values that override those of the chart webhook in joining clusters.
# @schema {type: object}
joinValues: {}

# ConfigMap of the central DNS, for join. Default: RELEASE-central-dns.
# @schema {maxLength: 253}
joinConfigMap: ""

# Secret with tls.crt and tls.key of etcd's CA, for join. Default: the one that the central DNS creates (tls.createCA).
# @schema {maxLength: 253}
joinCASecret: ""

local:
  # Namespaces of this cluster's own DNS, for source Local.
  # @schema {minItems: 1, uniqueItems: true, items: {type: string, enum: [kube-system, openshift-dns]}}
  dnsNamespaces: [kube-system]
  # Permissions in this cluster, by the DNSForwardings' mode: Plan reads, Apply writes.
  # @schema {enum: [Plan, Apply]}
  mode: Apply
  # Their rollout.loadGate. Off removes the risky permission to create trial pods (docs/landscape.md).
  # @schema {enum: [Auto, Require, "Off"]}
  loadGate: Auto
  # Permissions to install external-dns in this cluster, as printed by "corednsconfig rights --forwarding=FILE --chart-values".
  # Their namespaces must exist.
  # @schema {items: {type: object, additionalProperties: false, required: [rules], properties: {namespace: {type: string, description: "Namespace of the permissions. Default: the whole cluster."}, rules: {type: array, minItems: 1, items: {type: object}, description: "Rules of a Role or ClusterRole."}}}}
  installRights: []

removal:
  # Before uninstalling, delete the release's DNSForwardings, and wait until their rules are removed. Otherwise, do this yourself
  # (docs/landscape.md).
  enabled: true
  # Timeout of this removal. The uninstallation then fails and can be repeated.
  # @schema {pattern: "^([0-9]+(ms|s|m|h))+$"}
  patience: 10m

# Lease for leader election.
# @schema {pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}
lease: spokedns-corednsconfig

# Annotation with the base domain, on Cluster objects whose clusters resolve it.
# @schema {minLength: 1}
annotation: dns.openmcp.cloud/base-domain

# Interval between listings of the clusters.
# @schema {pattern: "^([0-9]+(ms|s|m|h))+$"}
discover: 30s

# Interval between checks of an unchanged cluster.
# @schema {pattern: "^([0-9]+(ms|s|m|h))+$"}
resync: 10m

# Clusters configured at once.
# @schema {minimum: 1}
parallel: 50

externalDNS:
  # Chart of external-dns for the clusters, instead of the included one: oci://HOST/PATH/NAME, the https:// URL of an archive, or
  # a name in the repository.
  # @schema {pattern: "^((oci|https)://.+|[^:/]*)$"}
  chart: ""
  # Helm repository that has the chart.
  # @schema {pattern: "^(https://.+)?$"}
  repository: ""
  # Version of the chart, such as 1.2.3; an archive needs none.
  version: ""
  # Directory of the chart in the archive of a Git repository, such as charts/external-dns.
  # @schema {pattern: "^([^/].*[^/]|[^/]?)$"}
  path: ""
  # Secret with credentials for the chart's server: username and password, or .dockerconfigjson as in pull secrets. ca.crt is the
  # CA of its certificate.
  # @schema {maxLength: 253}
  credentialsSecret: ""

# Additional flags.
# @schema {items: {type: string, pattern: "^--"}}
extraArgs: []

# Environment variables, such as HTTPS_PROXY for connections to the clusters.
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
  # Create a NetworkPolicy that exposes only metrics and probes.
  enabled: true
  # Who may read metrics. Default: every pod in the cluster.
  # @schema {kubernetes: "[]NetworkPolicyPeer"}
  metricsFrom: []

# DNSForwardings to create, as NAME: SPEC.
# @schema {additionalProperties: {type: object}}
forwardings: {}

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
  # Alert this many days before a cluster's client certificate expires.
  # @schema {type: integer, minimum: 1}
  certificateDays: 14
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
