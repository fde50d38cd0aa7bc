# This chart runs BIND name servers, on which zonecontroller creates zones (docs/zones.md). In the chart spokedns, these values go below
# the key publicDNS or internalDNS. Paths such as docs/install.md are pages of the manual.

global:
  # Secrets with registry credentials for all pods, in addition to each chart's imagePullSecrets, such as [{name: registry}].
  imagePullSecrets: []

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

# Which server accepts updates. First: the first replica. Hidden: an additional server that only the replicas query. None: a DNSServer
# outside this release. Do not change this later, because the role of a DNSServer is immutable.
primary: First

# DNSZones to create on these servers, as a map from the zone's name to the spec of its DNSZone (docs/reference/objects.md). Only
# nameServers is required.
zones: {}

# Zones to transfer from other servers and serve here, as a map from the zone's name to a list of primaries. Write each primary as in
# BIND's primaries statement: "10.0.0.53 port 5353 key company".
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
  # Secret with the TSIG key for updates and transfers, as a key statement of BIND in the entry "key". By default, the first installation
  # creates a Secret, which is then kept.
  existingSecret: ""
  # Secret with additional key statements in the entry "key", for secondaryZones and updateKeys. Restart the servers after a change.
  moreSecret: ""

control:
  # Secret for the control channel (rndc). The entry "key" has the key statement, and "control.conf" has the key statement and the
  # controls statement. By default, the first installation creates a Secret.
  existingSecret: ""
  # Age at which zonecontroller replaces the control key, such as 720h. The Secret must be in zonecontroller's rotatedSecrets.
  # Default: never.
  rotateAfter: ""

check:
  # Start BIND with the new image and settings in a Job, before an installation or upgrade changes a server.
  enabled: true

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

# Volume claim of each server. To enlarge the volumes after the installation, edit the PersistentVolumeClaims instead of this value.
storage:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}

service:
  # Type of the Service for port 53.
  type: LoadBalancer
  # Whether a cloud's load balancer is internal, or public on the Internet (docs/platforms.md). Default: internal for a new load
  # balancer of internalDNS, and otherwise that of the cloud or of platform.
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
  enabled: true
  # Create it in a cluster with one node, too, which then cannot be drained (docs/production.md).
  onSingleNode: false

networkPolicy:
  # Create a NetworkPolicy that allows only DNS queries, from everywhere, and the control channel.
  enabled: true
  # Who may connect to the control channel besides the servers. It also requires its key. Default: zonecontroller in any namespace.
  controlFrom: []
  # Additional ingress rules, such as for a sidecar's port.
  ingress: []
