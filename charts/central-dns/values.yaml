global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  # @schema {pattern: "^([^:/@\\s]+(:[0-9]+)?(/[^:@\\s]*)?)?$"}
  spokednsRegistry: ""

# Name of the release's objects. Default: RELEASE-CHART.
# @schema {maxLength: 45}
fullnameOverride: ""

landscape:
  # Key prefix in etcd, with one segment.
  # @schema {pattern: "^/[a-z0-9_-]+$"}
  path: /skydns
  # Base domains and reverse zones that CoreDNS serves. Required.
  # @schema {uniqueItems: true, items: {type: string, pattern: "^[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?(\\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)*$"}}
  zones: []
  # Clusters that publish names without joining, each in its own zones (default: NAME.BASE-DOMAIN).
  # @schema {items: {type: object, additionalProperties: false, required: [name], properties: {name: {type: string, pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$", description: "Name of the cluster, and of its user in etcd: skydns.cluster.NAME."}, zones: {type: array, items: {type: string, minLength: 1}, description: "Zones of the cluster. Default: NAME.BASE-DOMAIN."}}}}
  clusters: []
  # Zones below the base domains in which all clusters can publish names, also the same ones.
  # @schema {uniqueItems: true, items: {type: string, minLength: 1}}
  sharedZones: []
  # CoreDNS's addresses, for every zone's NS records.
  # @schema {items: {type: string, pattern: "^[0-9a-fA-F:.]+$"}}
  nameServers: []

server:
  # Highest TTL and cache time of answers.
  # @schema {minimum: 1, maximum: 86400}
  maxTTLSeconds: 1
  # How long the cache answers while etcd is down.
  # @schema {minimum: 1, maximum: 86400}
  staleForSeconds: 3600
  # Answer names without records from wildcards such as *.apps.example.org.
  wildcards: true
  # DNS servers for names outside the zones, to which an alias may point, as ADDRESS or ADDRESS:PORT. CoreDNS then resolves any
  # name, so let only the clusters reach it.
  # @schema {items: {type: string, pattern: "^[0-9a-fA-F:.\\[\\]]+$"}}
  upstreams: []
  # Secret with a server certificate (tls.crt, tls.key), to serve DNS also over TLS on port 853 and HTTPS on port 443. A renewal needs no
  # restart.
  # @schema {maxLength: 253}
  tlsSecret: ""
  # Domain for ACME challenges (dns-01): _acme-challenge.web.BASE-DOMAIN is an alias of web in this domain.
  # @schema {pattern: "^([a-z0-9_]([a-z0-9_-]*[a-z0-9_])?(\\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)*)?$"}
  acmeDomain: ""
  # Zones served from a file instead of etcd. They must be outside the landscape, or directly below a base domain. A change is
  # loaded within two minutes if its serial increases.
  # @schema {items: {type: object, additionalProperties: false, required: [zone, contents], properties: {zone: {type: string, pattern: "^[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?(\\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)*$", description: "The zone, such as example.net."}, contents: {type: string, minLength: 1, description: "Content of the zone file, with its SOA record."}}}}
  zoneFiles: []

coredns:
  image:
    # CoreDNS's image repository.
    # @schema {minLength: 1}
    repository: docker.io/coredns/coredns
    # CoreDNS's image tag, 1.15.0 or newer.
    # @schema {minLength: 1}
    tag: 1.15.0
    # Image digest, which overrides the tag.
    # @schema {pattern: "^(sha256:[0-9a-f]{64})?$"}
    digest: ""
    # Image pull policy.
    # @schema {enum: [Always, IfNotPresent, Never]}
    pullPolicy: IfNotPresent
  # Number of CoreDNS replicas.
  # @schema {minimum: 1}
  replicas: 2
  # CPU and memory of CoreDNS.
  # @schema {kubernetes: ResourceRequirements}
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 256Mi}
  # Node selector of CoreDNS.
  # @schema {additionalProperties: {type: string}}
  nodeSelector: {}
  # Tolerations of CoreDNS.
  # @schema {kubernetes: "[]Toleration"}
  tolerations: []
  # Affinity of CoreDNS. Default: replicas on different nodes, if possible.
  # @schema {kubernetes: Affinity}
  affinity: {}

service:
  # Type of the Service for port 53 (UDP and TCP).
  # @schema {enum: [LoadBalancer, NodePort, ClusterIP]}
  type: LoadBalancer
  # Annotations of the Service. Most clouds have some for permanent and internal addresses.
  # @schema {additionalProperties: {type: string}}
  annotations: {}
  # The Service's address, if the load balancer supports that. It must not change: the clusters forward to it.
  # @schema {pattern: "^[0-9a-fA-F:.]*$"}
  loadBalancerIP: ""
  # Load balancer class. Default: the cluster's.
  loadBalancerClass: ""
  # Networks that may send queries. Default: all that the load balancer admits.
  # @schema {items: {type: string, pattern: "^[0-9a-fA-F:.]+/[0-9]+$"}}
  loadBalancerSourceRanges: []
  # Local preserves the clients' addresses, and sends queries only to nodes with a replica.
  # @schema {enum: [Cluster, Local]}
  externalTrafficPolicy: Cluster

etcd:
  # https:// URLs of an existing etcd. Default: the chart installs one.
  # @schema {items: {type: string, pattern: "^https://[^/]+:[0-9]+$"}}
  endpoints: []
  image:
    # etcd's image repository.
    # @schema {minLength: 1}
    repository: gcr.io/etcd-development/etcd
    # etcd's image tag, v3.5.8 or newer.
    # @schema {minLength: 1}
    tag: v3.6.8
    # Image digest, which overrides the tag.
    # @schema {pattern: "^(sha256:[0-9a-f]{64})?$"}
    digest: ""
    # Image pull policy.
    # @schema {enum: [Always, IfNotPresent, Never]}
    pullPolicy: IfNotPresent
  # Number of etcd members. Do not change it later.
  # @schema {enum: [1, 3, 5]}
  replicas: 3
  # Let a member with an empty volume join again. Requires setup.enabled. Auto: unless setup.image is pinned, and may be older.
  # @schema {enum: [Auto, Always, Never]}
  rejoin: Auto
  # Storage of each member. Later, enlarge the volume claims instead.
  # @schema {kubernetes: PersistentVolumeClaimSpec}
  storage:
    accessModes: [ReadWriteOnce]
    resources: {requests: {storage: 8Gi}}
  # Maximum database size.
  # @schema {minimum: 1048576}
  quotaBytes: 2147483648
  # CPU and memory of each member.
  # @schema {kubernetes: ResourceRequirements}
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  # Node selector of etcd.
  # @schema {additionalProperties: {type: string}}
  nodeSelector: {}
  # Tolerations of etcd.
  # @schema {kubernetes: "[]Toleration"}
  tolerations: []
  # Affinity of etcd. Default: members on different nodes, if possible.
  # @schema {kubernetes: Affinity}
  affinity: {}
  service:
    # Type of the Service for the clusters' webhooks (port 2379).
    # @schema {enum: [LoadBalancer, NodePort, ClusterIP]}
    type: ClusterIP
    # Annotations of that Service.
    # @schema {additionalProperties: {type: string}}
    annotations: {}
    # Its address, if the load balancer supports that. It is added to etcd's certificate.
    # @schema {pattern: "^[0-9a-fA-F:.]*$"}
    loadBalancerIP: ""
    # Name or address at which joining clusters reach etcd, which is also added to its certificate. Default: loadBalancerIP.
    # @schema {pattern: "^([-a-z0-9.]*|[0-9a-fA-F:]+)$"}
    host: ""
    # Networks that may connect to it.
    # @schema {items: {type: string, pattern: "^[0-9a-fA-F:.]+/[0-9]+$"}}
    loadBalancerSourceRanges: []

tls:
  # Create a CA in Secret RELEASE-central-dns-ca unless it exists, and with it the next three Secrets.
  createCA: false
  # Secret with etcd's certificate, for server and client authentication (tls.crt, tls.key, ca.crt). Default:
  # RELEASE-central-dns-etcd.
  etcdSecret: ""
  # Secret with CoreDNS's client certificate. Its common name is its user: skydns.coredns for path /skydns.
  # Default: RELEASE-central-dns-coredns.
  coreDNSSecret: ""
  # Secret with a client certificate whose common name is root. Default: RELEASE-central-dns-root.
  rootSecret: ""
  # CA certificates (PEM) to trust instead of the Secrets' ca.crt.
  trustedCAs: ""
  certManager:
    # Create these three Secrets with cert-manager.
    enabled: false
    issuerRef:
      # Issuer of the certificates. Use its CA for nothing else: etcd accepts every client with a certificate from it.
      name: ""
      # Its kind.
      # @schema {enum: [Issuer, ClusterIssuer]}
      kind: Issuer
    # Additional names in etcd's certificate.
    # @schema {items: {type: string, minLength: 1}}
    dnsNames: []
    # Additional addresses in etcd's certificate.
    # @schema {items: {type: string, pattern: "^[0-9a-fA-F:.]+$"}}
    ipAddresses: []
    # Validity of the certificates.
    # @schema {pattern: "^[0-9]+h$"}
    duration: 2160h

check:
  # Reject an invalid landscape in a Job, before Helm changes anything. Disable this if hooks are forbidden. Requires setup.enabled.
  enabled: true

setup:
  # Run "corednsconfig central-setup" (docs/central-dns.md) in a Job after installations and upgrades. Otherwise, run it yourself.
  enabled: true
  image:
    # Image repository. Default: corednsconfig in global.spokednsRegistry.
    repository: ""
    # Tag of corednsconfig's image. Default: the chart's appVersion.
    tag: ""
    # Image digest, which overrides the tag.
    # @schema {pattern: "^(sha256:[0-9a-f]{64})?$"}
    digest: ""
    # Image pull policy.
    # @schema {enum: [Always, IfNotPresent, Never]}
    pullPolicy: IfNotPresent
  # Secret with passwords of etcd users, by user name, such as skydns.cluster.workload01. Other users log in with a certificate of that
  # common name, and their earlier passwords stop working. Default: existing passwords are kept.
  passwordsSecret: ""
  # CPU and memory of the Job.
  # @schema {kubernetes: ResourceRequirements}
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 128Mi}

# Secrets with registry credentials.
# @schema {kubernetes: "[]LocalObjectReference"}
imagePullSecrets: []

# Additional labels of all pods.
# @schema {additionalProperties: {type: string}}
podLabels: {}

# Security context of the pods, besides what pod security "restricted" requires.
# @schema {kubernetes: PodSecurityContext}
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# PriorityClass of the pods.
priorityClassName: ""

podDisruptionBudget:
  # Let node drains stop only one CoreDNS and one etcd pod at a time.
  enabled: true

networkPolicy:
  # Create NetworkPolicies that allow only DNS queries, etcd's clients and members, metrics and probes.
  enabled: true
  # Who may read metrics. Default: every pod in the cluster.
  # @schema {kubernetes: "[]NetworkPolicyPeer"}
  metricsFrom: []
  # Clients of etcd besides the chart's pods. Default: all; they need a certificate.
  # @schema {kubernetes: "[]NetworkPolicyPeer"}
  etcdClients: []

serviceMonitor:
  # Create ServiceMonitors for CoreDNS and etcd. Requires the Prometheus operator's CRDs.
  enabled: false
  # Labels by which Prometheus selects them.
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
  # Alert this many days before a certificate from cert-manager expires.
  # @schema {type: integer, minimum: 1}
  certificateDays: 14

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
