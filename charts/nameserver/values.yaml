# Name of the release's objects. Default: RELEASE-CHART.
# @schema {maxLength: 45}
fullnameOverride: ""

image:
  # Repository of an image with BIND 9.18 or newer: named, rndc and a shell.
  # @schema {minLength: 1}
  repository: docker.io/internetsystemsconsortium/bind9
  # Tag of the image.
  # @schema {minLength: 1}
  tag: "9.20"
  # Image digest, which overrides the tag.
  # @schema {pattern: "^(sha256:[0-9a-f]{64})?$"}
  digest: ""
  # Image pull policy.
  # @schema {enum: [Always, IfNotPresent, Never]}
  pullPolicy: IfNotPresent

# Secrets with registry credentials.
# @schema {kubernetes: "[]LocalObjectReference"}
imagePullSecrets: []

# Number of servers that answer queries.
# @schema {minimum: 1, maximum: 20}
replicas: 2

# Server that accepts updates: the First of these; an additional Hidden one, which only the others query; or None, if the primary
# is a DNSServer elsewhere. Do not change it later, because a DNSServer's role is immutable.
# @schema {enum: [First, Hidden, None]}
primary: First

# DNSZones to create on these servers, as ZONE: SPEC. Only nameServers is required.
# @schema {additionalProperties: {type: object, required: [nameServers], properties: {nameServers: {type: array, minItems: 1}}}}
zones: {}

# Zones to transfer from other servers and serve here, as ZONE: [ADDRESS], each as in BIND's primaries statement: "10.0.0.53 port
# 5353 key company".
# @schema {additionalProperties: {type: array, minItems: 1, items: {type: string, pattern: "^[^;{}]+$"}}}
secondaryZones: {}

# DNS domain of the cluster.
# @schema {pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}
clusterDomain: cluster.local

dnsServers:
  # Create a DNSServer for each server, so that zonecontroller can create zones there. Requires the CRDs of chart zonecontroller.
  enabled: true
  # Additional labels of the DNSServers.
  # @schema {additionalProperties: {type: string}}
  labels: {}
  # Other namespaces whose DNSZones may use these servers; "*" is all.
  # @schema {items: {type: string}}
  allowedNamespaces: []
  # Zone names that these namespaces may use, like zoneNames of a DNSServer. Default: all.
  # @schema {items: {type: object}}
  zoneNames: []

tsig:
  # Secret with the key statement for updates and transfers in the entry "key". Default: the first installation creates one, which
  # is kept.
  existingSecret: ""
  # Secret with additional key statements in the entry "key", for secondaryZones and updateKeys. Restart the servers after a change.
  moreSecret: ""

control:
  # Secret for the control channel, with the key statement in "key", and the same with the controls statement in "control.conf".
  # Created like tsig.existingSecret.
  existingSecret: ""
  # Age at which zonecontroller replaces the control key, such as 720h. The Secret must be in zonecontroller's rotatedSecrets.
  # Default: never.
  # @schema {pattern: "^([0-9]+h)?$"}
  rotateAfter: ""

kubectl:
  image:
    # Image of the Job that creates keys with helm template and Argo CD.
    # @schema {minLength: 1}
    repository: registry.k8s.io/kubectl
    # Tag of that image.
    # @schema {minLength: 1}
    tag: v1.37.0

# Additional statements for named.conf's options block.
options: ""

# Additional statements for named.conf, such as logging.
statements: ""

# Number of BIND's threads. BIND's own default is one per core, each with its own memory.
# @schema {minimum: 1}
threads: 2

# Storage of each server. Later, enlarge the volume claims instead.
# @schema {kubernetes: PersistentVolumeClaimSpec}
storage:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}

service:
  # Type of the Service for port 53 (UDP and TCP).
  # @schema {enum: [LoadBalancer, NodePort, ClusterIP]}
  type: LoadBalancer
  # Annotations of the Service. Most clouds have one for a permanent address.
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
  # Local preserves the clients' addresses, and sends queries only to nodes with a server.
  # @schema {enum: [Cluster, Local]}
  externalTrafficPolicy: Cluster
  # Whether the Service has one IP family (default) or both.
  # @schema {enum: ["", SingleStack, PreferDualStack, RequireDualStack]}
  ipFamilyPolicy: ""

# CPU and memory of each pod.
# @schema {kubernetes: ResourceRequirements}
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}

# Additional containers, such as a metrics exporter.
# @schema {kubernetes: "[]Container"}
sidecars: []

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
  # Create a NetworkPolicy that allows only DNS queries, from everywhere, and the control channel.
  enabled: true
  # Who may connect to the control channel, which also requires its key. Default: zonecontroller in any namespace.
  # @schema {kubernetes: "[]NetworkPolicyPeer"}
  controlFrom: []
  # Additional ingress rules, such as for a sidecar's port.
  # @schema {kubernetes: "[]NetworkPolicyIngressRule"}
  ingress: []
