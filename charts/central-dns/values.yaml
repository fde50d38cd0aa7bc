# This chart runs the central DNS of a landscape, a group of clusters that resolve each other's names. The clusters write their names into
# etcd, and CoreDNS answers from there (docs/central-dns.md). In the chart spokedns, these values go below the key centralDNS. Paths such
# as docs/install.md are pages of the manual.

global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  spokednsRegistry: ""
  # Secrets with registry credentials for all pods, in addition to each chart's imagePullSecrets, such as [{name: registry}].
  imagePullSecrets: []

# Name of the release's objects. Default: RELEASE-CHART.
fullnameOverride: ""

landscape:
  # Prefix of all keys in etcd. It must be a slash and one word.
  path: /skydns
  # Base domains and reverse zones that CoreDNS serves. Required.
  zones: []
  # Zones that an upgrade may remove from zones or server.zoneFiles. Their names are then no longer answered.
  removedZones: []
  # Clusters whose etcd user and zones you define here, instead of letting them join through corednsconfig. Each cluster publishes only in
  # its own zones (default: NAME.BASE-DOMAIN).
  clusters: []
  # Zones below the base domains in which every cluster can publish. Several clusters can publish the same name there.
  sharedZones: []
  # CoreDNS's addresses, for every zone's NS records.
  nameServers: []

# How CoreDNS answers queries.
server:
  # Highest TTL and cache time of answers.
  maxTTLSeconds: 1
  # How long the cache answers while etcd is down.
  staleForSeconds: 3600
  # Answer names without records from wildcards such as *.apps.example.org.
  wildcards: true
  # DNS servers that resolve aliases to names outside the zones, as ADDRESS or ADDRESS:PORT. Default: the pod's resolver. With upstreams,
  # CoreDNS resolves any name, so let only your clusters reach it.
  upstreams: []
  # Secret with a server certificate (tls.crt, tls.key), to serve DNS also over TLS on port 853 and HTTPS on port 443. A renewal needs no
  # restart.
  tlsSecret: ""
  # Domain for ACME challenges (dns-01): _acme-challenge.web.BASE-DOMAIN is an alias of web in this domain.
  acmeDomain: ""
  # Zones served from a file instead of etcd. They must be outside the landscape, or directly below a base domain. A change replaces
  # the pods, one at a time.
  zoneFiles: []

coredns:
  image:
    # CoreDNS's image repository.
    repository: docker.io/coredns/coredns
    # CoreDNS's image tag, 1.15.0 or newer.
    tag: 1.15.0
    # Image digest, which overrides the tag.
    digest: ""
    # Image pull policy.
    pullPolicy: IfNotPresent
  # Number of CoreDNS replicas.
  replicas: 2
  # CPU and memory of CoreDNS.
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 256Mi}
  # Node selector of CoreDNS.
  nodeSelector: {}
  # Tolerations of CoreDNS.
  tolerations: []
  # Affinity of CoreDNS. Default: replicas on different nodes, if possible.
  affinity: {}

service:
  # Type of the Service for port 53.
  type: LoadBalancer
  # Whether a cloud's load balancer is internal, or public on the Internet (docs/platforms.md). It also applies to etcd.
  # Default: internal, but an existing load balancer stays as it is.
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
  # The Service's address, if the load balancer supports that. It must not change: the clusters forward to it.
  loadBalancerIP: ""
  # Class of the load balancer. Default: the cluster's.
  loadBalancerClass: ""
  # Networks that may send queries. Default: all that the load balancer admits.
  loadBalancerSourceRanges: []
  # Local preserves the clients' addresses, and sends queries only to nodes with a pod. Default: Cluster, or Local for platform eks.
  externalTrafficPolicy: ""
  # Whether the Service has one IP family (default) or both.
  ipFamilyPolicy: ""

etcd:
  # https:// URLs of an existing etcd. Default: the chart installs one.
  endpoints: []
  image:
    # etcd's image repository.
    repository: gcr.io/etcd-development/etcd
    # etcd's image tag, v3.5.11 or newer.
    tag: v3.6.8
    # Image digest, which overrides the tag.
    digest: ""
    # Image pull policy.
    pullPolicy: IfNotPresent
  # Number of etcd members. Do not change it later.
  replicas: 3
  # Whether a member that has lost its data joins etcd again automatically. Requires setup.enabled. Auto and Always mean yes.
  rejoin: Auto
  # Volume claim of each member. To enlarge the volumes after the installation, edit the PersistentVolumeClaims instead of this value.
  storage:
    accessModes: [ReadWriteOnce]
    resources: {requests: {storage: 8Gi}}
  # Maximum database size.
  quotaBytes: 2147483648
  # CPU and memory of each member.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  # Node selector of etcd.
  nodeSelector: {}
  # Tolerations of etcd.
  tolerations: []
  # Affinity of etcd. Default: members on different nodes, if possible.
  affinity: {}
  service:
    # Type of the Service for the clusters' webhooks (port 2379).
    type: ClusterIP
    # Whether a cloud's load balancer for that Service is internal or public. Default: as for port 53, in service.scope.
    scope: ""
    # Annotations of that Service.
    annotations: {}
    # Address of that Service, if the load balancer supports choosing one. The address is added to etcd's certificate.
    loadBalancerIP: ""
    # Name or address at which joining clusters reach etcd, which is also added to its certificate. Default: loadBalancerIP.
    host: ""
    # Networks that may connect to etcd. Default: those of service, if only service.scope makes etcd public.
    loadBalancerSourceRanges: []

# Certificates for etcd and its clients. Set createCA, enable certManager, or create the three Secrets yourself.
tls:
  # Create a CA in Secret RELEASE-central-dns-ca unless it exists, and issue the certificates of etcdSecret, coreDNSSecret and rootSecret
  # with it.
  createCA: false
  # Secret with etcd's certificate, for server and client authentication (tls.crt, tls.key, ca.crt). Default:
  # RELEASE-central-dns-etcd.
  etcdSecret: ""
  # Secret with CoreDNS's client certificate. The common name must be CoreDNS's etcd user: skydns.coredns for the path /skydns. Default:
  # RELEASE-central-dns-coredns.
  coreDNSSecret: ""
  # Secret with a client certificate whose common name is root. Default: RELEASE-central-dns-root.
  rootSecret: ""
  # CA certificates (PEM) to trust instead of the Secrets' ca.crt.
  trustedCAs: ""
  certManager:
    # Let cert-manager create etcdSecret, coreDNSSecret and rootSecret.
    enabled: false
    issuerRef:
      # Issuer of the certificates. Use its CA for nothing else: etcd accepts every client with a certificate from it.
      name: ""
      # Kind of the issuer.
      kind: Issuer
    # Additional names in etcd's certificate.
    dnsNames: []
    # Additional addresses in etcd's certificate.
    ipAddresses: []
    # Validity of the certificates.
    duration: 2160h

check:
  # Reject an invalid landscape in a Job, before Helm changes anything. Disable this if hooks are forbidden. Requires setup.enabled.
  enabled: true

setup:
  # Run "corednsconfig central-setup" (docs/central-dns.md#run-it-without-helm) in a Job after installations and upgrades, and in a
  # Deployment whenever etcd has lost its data. Otherwise, run it yourself.
  enabled: true
  image:
    # Image repository. Default: corednsconfig in global.spokednsRegistry.
    repository: ""
    # Tag of corednsconfig's image. Default: the chart's appVersion.
    tag: ""
    # Image digest, which overrides the tag.
    digest: ""
    # Image pull policy.
    pullPolicy: IfNotPresent
  # Secret with passwords of etcd users, by user name, such as skydns.cluster.workload01. Other users log in with a certificate of that
  # common name, and their earlier passwords stop working. Default: existing passwords are kept.
  passwordsSecret: ""
  # CPU and memory of the Jobs, and of the Deployment.
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 128Mi}

# Secrets with registry credentials.
imagePullSecrets: []

# Additional labels of all pods.
podLabels: {}

# Security context of the pods, besides what pod security "restricted" requires.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# PriorityClass of the pods. For a system class, the chart creates the ResourceQuota that GKE requires.
priorityClassName: ""

podDisruptionBudget:
  # Let node drains stop only one CoreDNS and one etcd pod at a time.
  enabled: true
  # Create it in a cluster with one node, too, which then cannot be drained (docs/production.md).
  onSingleNode: false

networkPolicy:
  # Create NetworkPolicies that allow only DNS queries, etcd's clients and members, metrics and probes.
  enabled: true
  # Who may read metrics. Default: every pod in the cluster.
  metricsFrom: []
  # Clients of etcd besides the chart's pods. Default: all; they need a certificate.
  etcdClients: []

serviceMonitor:
  # Create ServiceMonitors for CoreDNS and etcd. Requires the Prometheus operator's CRDs.
  enabled: false
  # Labels by which Prometheus selects them.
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
  # Alert this many days before a certificate from cert-manager expires.
  certificateDays: 14

dashboard:
  # Create a ConfigMap with a dashboard for Grafana's sidecar.
  enabled: false
  # Labels by which the sidecar selects it.
  labels:
    grafana_dashboard: "1"
  # Annotations for the sidecar, such as grafana_folder.
  annotations: {}
