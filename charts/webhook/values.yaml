# This chart runs external-dns and the spokedns webhook in one pod. Set externalDNS.txtOwnerId, zones and backend. In the chart spokedns,
# these values go below the key webhook. Paths such as docs/install.md are pages of the manual.

global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  spokednsRegistry: ""
  # Secrets with registry credentials for all pods, in addition to each chart's imagePullSecrets, such as [{name: registry}].
  imagePullSecrets: []

# DNS zones to publish into, such as [example.org]. This and the next values describe the view default (docs/policy.md). Further views
# in config.views have these zones, unless they name or discover their own.
zones: []

# The DNS service with its settings (docs/backends.md), such as route53: {}. The setting secretName names the Secret with the credential
# (docs/install.md#credentials). cloudflare: {secretName: NAME} runs external-dns's provider, and coredns: {} a name server, in the pod.
backend: {}

# What to publish instead of the cluster's own addresses: an IPv4 address, an IPv6 address, both, a host name, one of config.targets, or
# wan for the site's changing public IPv4 address. To publish only some names, add publish, such as [{ingressClasses: [public]}].
customIP: ""

# Ingress classes that do not get customIP, unless publish names them. Without publish, their names keep their own addresses.
excludeIngressClasses: [nginx-internal]

# Names that get customIP although no object requests them.
hosts: []

# TTL of the records, in seconds or with a unit.
ttl: 5m

# Name of the release's objects. Default: RELEASE-CHART.
fullnameOverride: ""

# Install no pod, but only the configuration, permissions, NetworkPolicy, alerts and ExternalSecrets. Use this if another chart, such as
# external-dns's own, runs the webhook (docs/own-external-dns.md).
companionOnly: false

# Only used with companionOnly.
companion:
  # Labels of the other chart's pods, for the NetworkPolicy.
  podLabels:
    app.kubernetes.io/name: external-dns

# Number of pods. The leader writes, and the others are on standby, on other nodes if possible. With several pods, a PodDisruptionBudget
# lets node drains stop only one at a time.
replicas: 1

image:
  # Image repository. Default: webhook in global.spokednsRegistry.
  repository: ""
  # Tag of the image. Default: the chart's appVersion.
  tag: ""
  # Image digest, which overrides the tag.
  digest: ""
  # Image pull policy.
  pullPolicy: IfNotPresent

# Secrets with registry credentials.
imagePullSecrets: []

# The webhook's configuration file: views, rules and targets (docs/configuration.md). views.default adds rules and settings to the
# top-level view. views is a list, or a map by name. With a map, a later values file can change single settings, or remove a view with
# null. The chart fills in the section externalDNS from the values below externalDNS, and the default of kubernetes.kinds from
# externalDNS.sources.
config: {}

# Providers of external-dns for DNS services that have no backend in spokedns, such as OVHcloud, by name (docs/backends/services.md).
# Each provider runs in its own container. A view selects a provider with backend.chain.provider.
providers: {}

# The name server in the pod. Only used with the backend coredns.
coredns:
  image:
    # Image repository of CoreDNS, which runs in the pod for backend coredns.
    repository: docker.io/coredns/coredns
    # CoreDNS's image tag, 1.15.0 or newer.
    tag: 1.15.0
    # Image digest, which overrides the tag.
    digest: ""
    # Image pull policy.
    pullPolicy: IfNotPresent
  service:
    # Type of the Service for port 53.
    type: LoadBalancer
    # Whether a cloud's load balancer is internal, or public on the Internet (docs/platforms.md). Default: internal, but an existing
    # load balancer stays as it is.
    scope: ""
    # The cloud whose defaults the load balancer gets, which make it internal (docs/platforms.md). With other, the chart has no
    # defaults and no checks. Default: detected when the load balancer is created.
    platform: ""
    # Protocols of port 53: [UDP] or [UDP, TCP]. Default: both, unless the platform only supports one.
    protocols: []
    # Annotations of the Service.
    annotations: {}
    # Additional labels of the Service.
    labels: {}
    # The Service's cluster IP. Default: assigned by Kubernetes.
    clusterIP: ""
    # Addresses of nodes at which the Service also answers on port 53.
    externalIPs: []
    # The port on every node, for both protocols. With 0, Kubernetes assigns one.
    nodePort: 0
    # The Service's address, if the load balancer supports that.
    loadBalancerIP: ""
    # Class of the load balancer. Default: the cluster's.
    loadBalancerClass: ""
    # Networks that may send queries. Default: all that the load balancer admits.
    loadBalancerSourceRanges: []
    # Local preserves the clients' addresses, and sends queries only to nodes with a pod. Default: Cluster, or Local for platform eks.
    externalTrafficPolicy: ""
    # Whether the Service has one IP family (default) or both.
    ipFamilyPolicy: SingleStack
  # CPU and memory of CoreDNS.
  resources:
    requests: {cpu: 20m, memory: 48Mi}
    limits: {memory: 512Mi}

check:
  # Check the configuration, keys and zones in a Job before installations and upgrades, and the running webhook after an installation
  # (docs/install.md). Also adds the pod of helm test.
  enabled: true

# The webhook's container.
webhook:
  # Address of the web pages, which show all names and need no login. ":8080" serves them to every pod. Default: port 8080 on loopback,
  # for users who can forward a port to the pod, or run commands in it.
  pagesListen: ""
  # Additional flags of the webhook, such as --idle-wait=0s. Settings of the section server must be given here, because config cannot
  # contain that section.
  extraArgs: []
  # Environment variables of the webhook, such as credentials or HTTPS_PROXY.
  env: []
  # Secrets and ConfigMaps whose keys become environment variables of the webhook.
  envFrom: []
  # CPU and memory of the webhook. For sizing, see docs/performance.md.
  resources:
    requests: {cpu: 50m, memory: 160Mi}
    limits: {memory: 512Mi}

# Secrets to mount in the webhook's container, for files that the configuration names: [{secretName: tsig, mountPath: /etc/tsig}]. Renewed
# files need no restart.
secrets: []

# Workload identity, with which the pod uses a cloud without a stored credential (docs/install.md#credentials).
identity:
  azure:
    # Client ID of the pod's Azure identity (workload identity).
    clientId: ""
    # Tenant of that identity. Default: the cluster's.
    tenantId: ""
  google:
    # The pod's Google service account (workload identity), as NAME@PROJECT.iam.gserviceaccount.com.
    serviceAccount: ""
  aws:
    # ARN of the pod's IAM role on EKS (IRSA).
    roleArn: ""

# The container of external-dns, which finds the names that objects request.
externalDNS:
  image:
    # external-dns's image repository.
    repository: registry.k8s.io/external-dns/external-dns
    # external-dns's image tag, v0.20.0 or newer. For a release before v0.23, the tag must begin with the version, even with a digest.
    tag: v0.24.0
    # Image digest, which overrides the tag.
    digest: ""
    # Image pull policy.
    pullPolicy: IfNotPresent
  # Types of objects whose names are published. They determine the pod's permissions.
  sources: [ingress, service]
  # sync creates, updates and deletes records; upsert-only never deletes; create-only only creates. Default: sync, but upsert-only with the
  # registry noop, with which sync also deletes the records of others.
  policy: ""
  # Minimum interval between synchronizations. The webhook starts a synchronization when an object or a zone changes, and otherwise after
  # ten seconds (--max-wait). In a large cluster without changes, it waits up to five minutes (--idle-wait).
  interval: 900ms
  # Also synchronize five seconds after an object has changed. Useful only with a long interval.
  events: false
  # Where external-dns stores which records it owns. crd requires v0.23 or newer, and its CRD DNSRecord.
  registry: txt
  # This cluster's owner ID, such as spoke-1. external-dns changes only records with this ID, so it must be unique among the clusters of a
  # zone (docs/concepts.md#the-owner-id). Required with registry txt and crd, unless the only backend is coredns.
  txtOwnerId: ""
  # Prefix for the names of ownership records, the TXT records that store the owner ID. The default also works at the zone apex.
  txtPrefix: _owner-%{record_type}.
  # Suffix of the first label in ownership records' names. Requires an empty txtPrefix.
  txtSuffix: ""
  # Label that replaces the asterisk of a wildcard in the name of its ownership record. If you set wildcardLabel of the backend etcd, use
  # a value that differs from both "any" and wildcardLabel.
  txtWildcardReplacement: any
  # Secret whose entry "key" encrypts the ownership records (docs/production.md#encrypt-ownership-records): 32 bytes, or their Base64 form.
  txtEncryptSecret: ""
  # Record types that external-dns manages.
  managedRecordTypes: [A, AAAA, CNAME]
  # Prefix of external-dns's annotations, such as dns.example.org/. By default, both external-dns.kubernetes.io/ and
  # external-dns.alpha.kubernetes.io/ work. Only the alpha prefix works if external-dns is older than v0.23, or if the installed release
  # already reads only that prefix.
  annotationPrefix: ""
  # Publish only objects with these annotations, as a selector.
  annotationFilter: ""
  # Publish only objects with these labels, as a selector.
  labelFilter: ""
  # Publish only objects in this namespace. Default: all. Existing records of other namespaces are kept. To delete them, add
  # --external-dns-namespace= to webhook.extraArgs until they are gone.
  namespace: ""
  # Publish only Ingresses of these classes. Default: all.
  ingressClasses: []
  # Publish only Services of these types. Default: all.
  serviceTypes: []
  gateway:
    # Publish only this Gateway's Routes. Default: all.
    name: ""
    # Publish only Routes of Gateways in this namespace. Default: all.
    namespace: ""
    # Publish only Routes of Gateways with these labels, as a selector.
    labelFilter: ""
    # Support ListenerSets (Gateway API v1.5 or newer).
    listenerSets: false
  # Go template of host names for objects without any.
  fqdnTemplate: ""
  # Events that external-dns creates on the objects. With several views, external-dns does not create RecordReady.
  eventsEmit: []
  # Log level of external-dns.
  logLevel: info
  # Log format of external-dns.
  logFormat: text
  # Additional flags of external-dns. --dry-run sets config.dryRun.
  extraArgs: []
  # Environment variables of external-dns.
  env: []
  # CPU and memory of external-dns. Changing 100,000 names at once takes 800 MB, in addition to the memory for the Kubernetes objects.
  resources:
    requests: {cpu: 20m, memory: 192Mi}
    limits: {memory: 1536Mi}

# Delete all records that external-dns owns. Set this before you uninstall, because uninstalling keeps the records (docs/upgrading.md).
# helm upgrade --wait returns when all records are deleted.
drain: false

serviceAccount:
  # Create the ServiceAccount. Otherwise, one with the given name must exist.
  create: true
  # Name of the ServiceAccount. Default: as for the other objects. With companionOnly, it must be the other chart's.
  name: ""
  # Additional annotations of the ServiceAccount, besides those of identity.
  annotations: {}
  # Additional labels of the ServiceAccount.
  labels: {}

rbac:
  # Create the RBAC objects. Otherwise, see docs/kubernetes.md.
  create: true
  # Let the webhook write DNSNames, and the users of each namespace read theirs (docs/teams.md). false deletes them.
  dnsNames: true
  # Additional rules of the ClusterRole, for sources whose permissions the chart does not know.
  extraRules: []

# Additional labels of the pods.
podLabels: {}

# Annotations of the pods.
podAnnotations: {}

# Security context of the pods, besides what pod security "restricted" requires.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# Additional volumes, such as certificate authorities.
extraVolumes: []

# Additional volume mounts of the webhook.
extraVolumeMounts: []

# Additional containers, such as another webhook for backend chain.
extraContainers: []

# PriorityClass of the pods. For a system class, the chart creates the ResourceQuota that GKE requires.
priorityClassName: ""

# Seconds in which a stopping pod must finish.
terminationGracePeriodSeconds: 30

# Node selector of the pods.
nodeSelector: {}

# Tolerations of the pods.
tolerations: []

# Affinity of the pod.
affinity: {}

podDisruptionBudget:
  # Create a PodDisruptionBudget for a single replica and in a cluster with one node, too (docs/production.md).
  enabled: false

networkPolicy:
  # Create a NetworkPolicy that exposes only metrics and probes. The webhook protocol is on loopback only.
  enabled: true
  # Who may read metrics. Default: every pod in the cluster.
  metricsFrom: []
  egress:
    # Allow outgoing connections only to name servers, the API server and what the configured backends need.
    enabled: false
    # Ports at which the pod reaches the API server.
    apiServerPorts: [443, 6443]
    # Additional egress rules.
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
  # Alert if the webhook has not listed all zones for this many seconds.
  syncedWithinSeconds: 300
  # Alert this many days before a certificate expires.
  certificateDays: 14

dashboard:
  # Create a ConfigMap with a dashboard for Grafana's sidecar.
  enabled: false
  # Labels by which the sidecar selects it.
  labels:
    grafana_dashboard: "1"
  # Annotations for the sidecar, such as grafana_folder.
  annotations: {}

# ExternalSecrets to create, each with name, secretStoreRef and data. The resulting Secret has the same name. Requires the CRDs of
# External Secrets.
externalSecrets: []

# Additional Kubernetes objects to install. They can contain Helm templates.
extraObjects: []
