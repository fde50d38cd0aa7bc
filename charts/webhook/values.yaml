global:
  # Registry to which you have pushed the images of spokedns, such as registry.example.org/spokedns (docs/install.md).
  # @schema {pattern: "^([^:/@\\s]+(:[0-9]+)?(/[^:@\\s]*)?)?$"}
  spokednsRegistry: ""

# Zones to publish into. With backend and the next four values, this is the short form of a config with one view (docs/install.md).
# @schema {items: {type: string, minLength: 1}}
zones: []

# The DNS service with its settings (docs/backends.md), such as route53: {}. Its setting secretName names the Secret with the credential.
# coredns: {} runs a name server in the pod.
# @schema {maxProperties: 1, propertyNames: {enum: [azuredns, chain, clouddns, coredns, etcd, file, gandi, memory, rfc2136, route53]}, additionalProperties: {type: [object, "null"]}}
backend: {}

# What to publish instead of the cluster's own addresses: an IPv4 address, an IPv6 address, both, a host name, or wan for the site's
# changing public IPv4 address.
# @schema {type: [string, array], items: {type: string}}
customIP: ""

# Ingress classes whose names keep their own addresses instead of customIP.
# @schema {items: {type: string, minLength: 1}}
excludeIngressClasses: [nginx-internal]

# Names that get customIP although no object requests them.
# @schema {items: {type: string, minLength: 1}}
hosts: []

# TTL of the records, in seconds or with a unit.
# @schema {type: [string, integer], minimum: 0, pattern: "^([0-9]+|([0-9]+(s|m|h))+)$"}
ttl: 5m

# Name of the release's objects. Default: RELEASE-CHART.
# @schema {maxLength: 50}
fullnameOverride: ""

# Install only the configuration, permissions, NetworkPolicy, alerts and ExternalSecrets, for a webhook that another chart runs,
# such as external-dns's own.
companionOnly: false

companion:
  # Labels of the other chart's pods, for the NetworkPolicy.
  # @schema {additionalProperties: {type: string}}
  podLabels:
    app.kubernetes.io/name: external-dns

# Number of pods. One writes, the others are on standby, if possible on other nodes. A PodDisruptionBudget lets node drains stop only one at
# a time.
# @schema {type: integer, minimum: 1}
replicas: 1

image:
  # Image repository. Default: webhook in global.spokednsRegistry.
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

# The webhook's configuration file (docs/configuration.md), without the section externalDNS, which the chart creates from the
# values of that name. The default of kubernetes.kinds follows externalDNS.sources. views can also be a map by name, in
# which a later values file changes single settings, or removes a view with null. views replaces the short form.
# @schema {additionalProperties: false, properties: {views: {type: [array, object], minItems: 1, items: {type: object}, minProperties: 1, additionalProperties: {type: [object, "null"], propertyNames: {not: {const: name}}}}, targets: {type: object, additionalProperties: {properties: {static: {items: {type: string}}}}}, overrides: {type: object}, names: {type: object}, heartbeat: {type: boolean}, dryRun: {type: boolean}, rails: {type: object}, failover: {type: boolean}, kubernetes: {type: object}, log: {type: object}}}
config: {}

# DNS services without a backend of their own (docs/backends/services.md). Each gets a container. Views select one with
# backend.chain.provider.
# @schema {propertyNames: {pattern: "^[a-z0-9]([-a-z0-9]{0,40}[a-z0-9])?$"}, additionalProperties: {type: object, additionalProperties: false, dependencies: {port: [image]}, properties: {args: {type: array, items: {type: string, pattern: "^-"}, description: "Flags for the service."}, env: {$ref: "#/properties/webhook/properties/env"}, envFrom: {$ref: "#/properties/webhook/properties/envFrom"}, secrets: {$ref: "#/properties/secrets"}, resources: {$ref: "#/properties/webhook/properties/resources"}, image: {type: string, minLength: 1, description: "Image of another webhook, with its tag."}, port: {type: integer, minimum: 1, maximum: 65535, not: {enum: [7979, 7980, 8080, 8887]}, description: "Port of that webhook. Default: 8888."}}}}
providers: {}

coredns:
  image:
    # Image repository of CoreDNS, which runs in the pod for backend coredns.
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
  service:
    # Type of the Service for port 53 (UDP and TCP).
    # @schema {enum: [LoadBalancer, NodePort, ClusterIP]}
    type: LoadBalancer
    # Annotations of the Service. Most clouds have one that makes the load balancer internal.
    # @schema {additionalProperties: {type: string}}
    annotations: {}
    # The Service's cluster IP. Default: assigned by Kubernetes.
    # @schema {pattern: "^[0-9a-fA-F:.]*$"}
    clusterIP: ""
    # The Service's address, if the load balancer supports that.
    # @schema {pattern: "^[0-9a-fA-F:.]*$"}
    loadBalancerIP: ""
    # Class of the load balancer. Default: the cluster's.
    loadBalancerClass: ""
    # Networks that may send queries. Default: all that the load balancer admits.
    # @schema {items: {type: string, pattern: "^[0-9a-fA-F:.]+/[0-9]+$"}}
    loadBalancerSourceRanges: []
    # Whether the Service has one IP family or both.
    # @schema {enum: [SingleStack, PreferDualStack, RequireDualStack]}
    ipFamilyPolicy: SingleStack
  # CPU and memory of CoreDNS.
  # @schema {kubernetes: ResourceRequirements}
  resources:
    requests: {cpu: 20m, memory: 48Mi}
    limits: {memory: 512Mi}

check:
  # Check the configuration and its keys in a Job before installations and upgrades (docs/install.md). Also adds the pod of helm test.
  enabled: true

webhook:
  # Address of the web pages. Default: the metrics port. 127.0.0.1:7981 restricts them to users who can forward a port to the pod.
  # @schema {pattern: "^(.*:[0-9]{1,5})?$"}
  pagesListen: ""
  # Additional flags of the webhook, such as --idle-wait=0s and others for the section server, which config cannot have.
  # @schema {items: {type: string, pattern: "^--"}}
  extraArgs: []
  # Environment variables of the webhook, such as credentials or HTTPS_PROXY.
  # @schema {kubernetes: "[]EnvVar"}
  env: []
  # Secrets and ConfigMaps whose keys become environment variables of the webhook.
  # @schema {kubernetes: "[]EnvFromSource"}
  envFrom: []
  # CPU and memory of the webhook. For sizing, see docs/performance.md.
  # @schema {kubernetes: ResourceRequirements}
  resources:
    requests: {cpu: 50m, memory: 160Mi}
    limits: {memory: 512Mi}

# Secrets to mount, with files that the configuration names. Renewed files need no restart.
# @schema {items: {type: object, additionalProperties: false, required: [secretName, mountPath], properties: {secretName: {type: string, minLength: 1, description: "Name of the Secret."}, mountPath: {type: string, pattern: "^/", description: "Directory in the webhook's container."}, optional: {type: boolean, description: "Start even if the Secret does not exist."}, items: {type: array, description: "Keys to mount, and their file names. Default: all keys.", items: {type: object, additionalProperties: false, required: [key, path], properties: {key: {type: string}, path: {type: string}}}}}}}
secrets: []

identity:
  azure:
    # Client ID of the pod's Azure identity (workload identity).
    # @schema {pattern: "^([0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})?$"}
    clientId: ""
    # Tenant of that identity. Default: the cluster's.
    # @schema {pattern: "^([0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})?$"}
    tenantId: ""
  google:
    # The pod's Google service account (workload identity), as NAME@PROJECT.iam.gserviceaccount.com.
    # @schema {pattern: "^([^@]+@[^@]+\\.gserviceaccount\\.com)?$"}
    serviceAccount: ""
  aws:
    # ARN of the pod's IAM role on EKS.
    # @schema {pattern: "^(arn:aws[a-z-]*:iam::[0-9]{12}:role/.+)?$"}
    roleArn: ""

externalDNS:
  image:
    # external-dns's image repository.
    # @schema {minLength: 1}
    repository: registry.k8s.io/external-dns/external-dns
    # external-dns's image tag, v0.20.0 or newer.
    tag: v0.24.0
    # Image digest, which overrides the tag.
    # @schema {pattern: "^(sha256:[0-9a-f]{64})?$"}
    digest: ""
    # Image pull policy.
    # @schema {enum: [Always, IfNotPresent, Never]}
    pullPolicy: IfNotPresent
  # Types of objects whose names are published. They determine the pod's permissions.
  # @schema {minItems: 1, uniqueItems: true, items: {type: string, enum: [service, ingress, node, pod, crd, gateway-httproute, gateway-grpcroute, gateway-tlsroute, gateway-tcproute, gateway-udproute, istio-gateway, istio-virtualservice, traefik-proxy, contour-httpproxy, openshift-route, f5-virtualserver, f5-transportserver, ambassador-host, kong-tcpingress, gloo-proxy, skipper-routegroup]}}
  sources: [ingress, service]
  # sync creates, updates and deletes records; upsert-only never deletes; create-only only creates.
  # @schema {enum: [sync, upsert-only, create-only]}
  policy: sync
  # Minimum interval between synchronizations. The webhook starts one when an object or a zone changes, and otherwise after ten seconds
  # (--max-wait), or up to five minutes in a large cluster without changes (--idle-wait). If the DNS service limits requests, use 1m or
  # more, or set the backend's cache.
  # @schema {pattern: "^([0-9]+(\\.[0-9]+)?(ms|s|m|h))+$"}
  interval: 900ms
  # Also synchronize five seconds after an object has changed. Useful only with a long interval.
  events: false
  # Where external-dns stores which records it owns. crd requires v0.23 or newer, and its CRD DNSRecord.
  # @schema {enum: [txt, noop, dynamodb, aws-sd, crd]}
  registry: txt
  # This cluster's ID in ownership records. It must be unique among the clusters of a zone. Required with registry txt and crd,
  # unless the only backend is coredns.
  # @schema {pattern: "^[^\\s,=\"]*$"}
  txtOwnerId: ""
  # Prefix of ownership records' names. The default also works for the zone's own name.
  txtPrefix: _owner-%{record_type}.
  # Suffix of the first label in ownership records' names. Requires an empty txtPrefix.
  txtSuffix: ""
  # Replacement for the asterisk in ownership records' names. With wildcardLabel of backend etcd, it must be neither "any" nor that label.
  txtWildcardReplacement: any
  # Secret whose entry "key" encrypts the ownership records (docs/several-clusters.md): 32 bytes, or their Base64 form.
  # @schema {pattern: "^[a-z0-9.-]*$"}
  txtEncryptSecret: ""
  # Record types that external-dns manages.
  # @schema {minItems: 1, uniqueItems: true, items: {type: string, enum: [A, AAAA, CNAME, MX, NAPTR, NS, PTR, SRV, TXT]}}
  managedRecordTypes: [A, AAAA, CNAME]
  # Prefix of external-dns's annotations, such as dns.example.org/. Default: external-dns.kubernetes.io/ and
  # external-dns.alpha.kubernetes.io/; only the latter with an image digest, before v0.23, or if the installed release reads only
  # that.
  # @schema {pattern: "^([a-z0-9.-]+/)?$"}
  annotationPrefix: ""
  # Publish only objects with these annotations, as a selector.
  annotationFilter: ""
  # Publish only objects with these labels, as a selector.
  labelFilter: ""
  # Publish only objects in this namespace. Default: all. Existing records of other namespaces are kept. To delete them, add
  # --external-dns-namespace= to webhook.extraArgs until they are gone.
  # @schema {pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$"}
  namespace: ""
  # Publish only Ingresses of these classes. Default: all.
  # @schema {items: {type: string, minLength: 1}}
  ingressClasses: []
  # Publish only Services of these types. Default: all.
  # @schema {uniqueItems: true, items: {type: string, enum: [ClusterIP, NodePort, LoadBalancer, ExternalName]}}
  serviceTypes: []
  gateway:
    # Publish only this Gateway's Routes. Default: all.
    name: ""
    # Publish only Routes of Gateways in this namespace. Default: all.
    # @schema {pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$"}
    namespace: ""
    # Publish only Routes of Gateways with these labels, as a selector.
    labelFilter: ""
    # Support ListenerSets (Gateway API v1.5 or newer).
    listenerSets: false
  # Go template of host names for objects without any.
  fqdnTemplate: ""
  # Events that external-dns creates on the objects. With several views, it creates no RecordReady.
  # @schema {uniqueItems: true, items: {type: string, enum: [RecordReady, RecordDeleted, RecordError]}}
  eventsEmit: []
  # Log level of external-dns.
  # @schema {enum: [panic, debug, info, warning, error, fatal]}
  logLevel: info
  # Log format of external-dns.
  # @schema {enum: [text, json]}
  logFormat: text
  # Additional flags of external-dns.
  # @schema {items: {type: string, pattern: "^--"}}
  extraArgs: []
  # Environment variables of external-dns.
  # @schema {kubernetes: "[]EnvVar"}
  env: []
  # CPU and memory of external-dns. A change of 100,000 names takes 800 MB, without the objects that it reads.
  # @schema {kubernetes: ResourceRequirements}
  resources:
    requests: {cpu: 20m, memory: 192Mi}
    limits: {memory: 1536Mi}

# Delete all records that external-dns owns, which uninstalling would keep. helm upgrade --wait returns when all are deleted.
drain: false

serviceAccount:
  # Create the ServiceAccount. Otherwise, one with the given name must exist.
  create: true
  # Name of the ServiceAccount. Default: as for the other objects. With companionOnly, it must be the other chart's.
  # @schema {maxLength: 253}
  name: ""
  # Additional annotations of the ServiceAccount, besides those of identity.
  # @schema {additionalProperties: {type: string}}
  annotations: {}
  # Additional labels of the ServiceAccount.
  # @schema {additionalProperties: {type: string}}
  labels: {}

rbac:
  # Create the RBAC objects. Otherwise, see docs/kubernetes.md.
  create: true
  # Additional rules of the ClusterRole, for sources whose permissions the chart does not know.
  # @schema {kubernetes: "[]PolicyRule"}
  extraRules: []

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
  fsGroup: 65532

# Additional volumes, such as certificate authorities.
# @schema {kubernetes: "[]Volume"}
extraVolumes: []

# Additional volume mounts of the webhook.
# @schema {kubernetes: "[]VolumeMount"}
extraVolumeMounts: []

# Additional containers, such as another webhook for backend chain.
# @schema {kubernetes: "[]Container"}
extraContainers: []

# PriorityClass of the pods.
priorityClassName: ""

# Seconds in which a stopping pod must finish.
# @schema {type: integer, minimum: 0}
terminationGracePeriodSeconds: 30

# Node selector of the pods.
# @schema {additionalProperties: {type: string}}
nodeSelector: {}

# Tolerations of the pods.
# @schema {kubernetes: "[]Toleration"}
tolerations: []

# Affinity of the pod.
# @schema {kubernetes: Affinity}
affinity: {}

podDisruptionBudget:
  # Create a PodDisruptionBudget for a single replica, too. It does not block node drains.
  enabled: false

networkPolicy:
  # Create a NetworkPolicy that exposes only metrics and probes. The webhook protocol is on loopback only.
  enabled: true
  # Who may read metrics. Default: every pod in the cluster.
  # @schema {kubernetes: "[]NetworkPolicyPeer"}
  metricsFrom: []
  egress:
    # Allow outgoing connections only to name servers, the API server and what the configured backends need.
    enabled: false
    # Ports at which the pod reaches the API server.
    # @schema {minItems: 1, items: {type: integer, minimum: 1, maximum: 65535}}
    apiServerPorts: [443, 6443]
    # Additional egress rules.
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
  # Alert if the webhook has not listed all zones for this many seconds.
  # @schema {type: integer, minimum: 1}
  syncedWithinSeconds: 300
  # Alert this many days before a certificate expires.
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

# ExternalSecrets to create. name is also the Secret's name, data has its keys. Requires the CRDs of External Secrets.
# @schema {items: {type: object, additionalProperties: false, required: [name, secretStoreRef, data], properties: {name: {type: string, minLength: 1, description: "Name of the ExternalSecret and its Secret."}, refreshInterval: {type: string, description: "Refresh interval. Default: 1h."}, secretStoreRef: {type: object, additionalProperties: false, required: [name], properties: {name: {type: string}, kind: {type: string, enum: [SecretStore, ClusterSecretStore]}}}, data: {type: array, minItems: 1, items: {type: object, additionalProperties: false, required: [secretKey, remoteRef], properties: {secretKey: {type: string}, remoteRef: {type: object, additionalProperties: false, required: [key], properties: {key: {type: string}, property: {type: string}, version: {type: string}}}}}}}}}
externalSecrets: []

# Additional objects. They can contain templates.
# @schema {items: {type: object}}
extraObjects: []
