# Name of the release's objects. Default: RELEASE-CHART.
fullnameOverride: ""

image:
  # Repository of an image with BIND 9.18 or newer: named, rndc and a shell.
  repository: docker.io/internetsystemsconsortium/bind9
  # Tag of the image.
  tag: "9.20"
  # Image digest, which overrides the tag.
  digest: ""
  # Image pull policy.
  pullPolicy: IfNotPresent

# Secrets with registry credentials.
imagePullSecrets: []

# Number of servers that answer queries.
replicas: 2

# Server that accepts updates: the First of these; an additional Hidden one, which only the others query; or None, if the primary
# is a DNSServer elsewhere. Do not change it later, because a DNSServer's role is immutable.
primary: First

# DNSZones to create on these servers, as ZONE: SPEC. Only nameServers is required.
zones: {}

# Zones to transfer from other servers and serve here, as ZONE: [ADDRESS], each as in BIND's primaries statement: "10.0.0.53 port
# 5353 key company".
secondaryZones: {}

# DNS domain of the cluster.
clusterDomain: cluster.local

dnsServers:
  # Create a DNSServer for each server, so that zonecontroller can create zones there. Requires the CRDs of chart zonecontroller.
  enabled: true
  # Additional labels of the DNSServers.
  labels: {}
  # Other namespaces whose DNSZones may use these servers; "*" is all.
  allowedNamespaces: []
  # Zone names that these namespaces may use, like zoneNames of a DNSServer. Default: all.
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
  rotateAfter: ""

kubectl:
  image:
    # Image of the Job that creates keys with helm template and Argo CD.
    repository: registry.k8s.io/kubectl
    # Tag of that image.
    tag: v1.37.0

# Additional statements for named.conf's options block.
options: ""

# Additional statements for named.conf, such as logging.
statements: ""

# Number of BIND's threads. BIND's own default is one per core, each with its own memory.
threads: 2

# Storage of each server. Later, enlarge the volume claims instead.
storage:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}

service:
  # Type of the Service for port 53 (UDP and TCP).
  type: LoadBalancer
  # Annotations of the Service. Most clouds have one for a permanent address.
  annotations: {}
  # The Service's cluster IP. Default: assigned by Kubernetes.
  clusterIP: ""
  # The Service's address, if the load balancer supports that.
  loadBalancerIP: ""
  # Class of the load balancer. Default: the cluster's.
  loadBalancerClass: ""
  # Networks that may send queries. Default: all that the load balancer admits.
  loadBalancerSourceRanges: []
  # Local preserves the clients' addresses, and sends queries only to nodes with a server.
  externalTrafficPolicy: Cluster
  # Whether the Service has one IP family (default) or both.
  ipFamilyPolicy: ""

# CPU and memory of each pod.
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 512Mi}

# Additional containers, such as a metrics exporter.
sidecars: []

# Additional labels of the pods.
podLabels: {}

# Annotations of the pods.
podAnnotations: {}

# Security context of the pods, besides what pod security "restricted" requires.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# PriorityClass of the pods.
priorityClassName: ""

# Node selector of the pods.
nodeSelector: {}

# Tolerations of the pods.
tolerations: []

# Affinity of the pods. Default: on different nodes, if possible.
affinity: {}

podDisruptionBudget:
  # Create a PodDisruptionBudget, so that node drains stop one pod at a time.
  enabled: true

networkPolicy:
  # Create a NetworkPolicy that allows only DNS queries, from everywhere, and the control channel.
  enabled: true
  # Who may connect to the control channel, which also requires its key. Default: zonecontroller in any namespace.
  controlFrom: []
  # Additional ingress rules, such as for a sidecar's port.
  ingress: []
