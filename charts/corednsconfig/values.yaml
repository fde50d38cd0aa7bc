# This chart runs corednsconfig, which makes the DNS of each cluster forward queries to the central DNS (docs/landscape.md). In the chart
# spokedns, these values go below the key corednsconfig. Paths such as docs/install.md are pages of the manual.

global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  spokednsRegistry: ""
  # Secrets with registry credentials for all pods, in addition to each chart's imagePullSecrets, such as [{name: registry}].
  imagePullSecrets: []

# Name of the release's objects. Default: RELEASE-CHART.
fullnameOverride: ""

image:
  # Image repository. Default: corednsconfig in global.spokednsRegistry.
  repository: ""
  # Tag of the image. Default: the chart's appVersion.
  tag: ""
  # Image digest, which overrides the tag.
  digest: ""
  # Image pull policy.
  pullPolicy: IfNotPresent

# Secrets with registry credentials.
imagePullSecrets: []

# Number of replicas. One leads, the others are on standby.
replicas: 2

# Where corednsconfig finds clusters. With ClusterAPI and OpenMCP, it can read Secrets in all namespaces, because their kubeconfigs are
# there.
sources: [Local, Kubeconfig]

# Existing namespace of the kubeconfigs, and of Secrets that are copied into clusters. corednsconfig can read every Secret there,
# so use a separate namespace. Default: the release's.
secretsNamespace: ""

# Let clusters join the central DNS in this namespace: each gets a subdomain and a certificate (docs/landscape/joining.md). corednsconfig
# then has the key of etcd's CA. The chart spokedns also creates the DNSForwarding "landscape". With this chart alone, add a DNSForwarding
# to forwardings.
join: false

# Only in the chart spokedns: fields that override the spec of the DNSForwarding "landscape", such as mode or clusterSelector.
joinForwarding: {}

# In the chart spokedns: values that override those of the chart webhook in joining clusters.
joinValues: {}

# In the chart spokedns: the namespace of external-dns in joining clusters. Nothing else may use it, because corednsconfig can read its
# Secrets. It cannot change for a cluster that has joined. Default: external-dns.
joinNamespace: ""

# ConfigMap of the central DNS, for join. Default: RELEASE-central-dns.
joinConfigMap: ""

# Secret with tls.crt and tls.key of etcd's CA, for join. Default: the one that the central DNS creates (tls.createCA).
joinCASecret: ""

# Permissions of corednsconfig in the cluster in which it runs.
local:
  # Namespaces of this cluster's own DNS, for source Local.
  dnsNamespaces: [kube-system]
  # The mode of your DNSForwardings, which determines the permissions in this cluster: Plan only reads, and Apply also writes.
  mode: Apply
  # The rollout.loadGate of your DNSForwardings. Off removes the permission to create the pods that test a new configuration.
  loadGate: Auto
  # Create a ValidatingAdmissionPolicy that keeps corednsconfig from gaining further permissions through the pods that it creates
  # (docs/landscape/external-dns.md#grant-permissions).
  admissionPolicy: true
  # Permissions to install external-dns in this cluster, as printed by "corednsconfig rights --forwarding=FILE --chart-values".
  # Their namespaces must exist.
  installRights: []

removal:
  # Before corednsconfig is uninstalled or turned off, delete the release's DNSForwardings, and wait until their rules are removed from the
  # clusters. Otherwise, do this yourself (docs/landscape/joining.md). Argo CD needs no Job for that, and ignores this value.
  enabled: true
  # Timeout of this removal. After the timeout, the uninstallation fails and can be repeated.
  patience: 10m

# Lease for leader election.
lease: spokedns-corednsconfig

# Annotation that corednsconfig sets to the base domain on a Cluster object, once that cluster resolves the domain.
annotation: dns.openmcp.cloud/base-domain

# Interval between listings of the clusters.
discover: 10s

# Interval between full checks of an unchanged cluster (docs/landscape/forwarding.md#how-a-change-is-rolled-out).
resync: 30m

# Number of clusters that are configured at the same time.
parallel: 50

# The chart that corednsconfig installs in the clusters (docs/landscape/external-dns.md). Default: the included chart webhook.
externalDNS:
  # Chart of external-dns for the clusters, instead of the included one: oci://HOST/PATH/NAME, the https:// URL of an archive, or
  # a name in the repository.
  chart: ""
  # Helm repository that has the chart.
  repository: ""
  # Version of the chart, such as 1.2.3; an archive needs none.
  version: ""
  # Directory of the chart in the archive of a Git repository, such as charts/external-dns.
  path: ""
  # Secret with credentials for the chart's server: username and password, or .dockerconfigjson as in pull secrets. ca.crt is the
  # CA of its certificate.
  credentialsSecret: ""

# Additional flags.
extraArgs: []

# Environment variables, such as HTTPS_PROXY for connections to the clusters.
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
  # Create a NetworkPolicy that exposes only metrics and probes.
  enabled: true
  # Who may read metrics. Default: every pod in the cluster.
  metricsFrom: []

# DNSForwardings to create, as a map from the name to the spec (docs/reference/objects.md).
forwardings: {}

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
  # Alert this many days before a certificate expires: in a kubeconfig, of a joined cluster, or of the central etcd and its CA.
  certificateDays: 14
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
