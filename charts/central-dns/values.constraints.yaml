# Constraints on the values in values.yaml, by path, as keywords of JSON Schema. make generate writes values.schema.json from both files.
# The keyword kubernetes names a type of the Kubernetes API, or a list of that type.
global.imagePullSecrets: {type: [array, object, string, "null"], items: {type: [object, string]}}
global.spokednsRegistry: {pattern: "^([^:/@\\s]+(:[0-9]+)?(/[^:@\\s]*)?)?$"}
fullnameOverride: {maxLength: 45}
landscape.path: {pattern: "^/[a-z0-9_-]+$"}
landscape.zones:
  uniqueItems: true
  items: {type: string, pattern: "^[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?(\\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)*$"}
landscape.removedZones: {uniqueItems: true, items: {type: string, minLength: 1}}
landscape.clusters:
  items:
    type: object
    additionalProperties: false
    required: [name]
    properties:
      name:
        type: string
        pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
        description: "Name of the cluster, and of its user in etcd: skydns.cluster.NAME."
      zones: {type: array, items: {type: string, minLength: 1}, description: "Zones of the cluster. Default: NAME.BASE-DOMAIN."}
landscape.sharedZones: {uniqueItems: true, items: {type: string, minLength: 1}}
landscape.nameServers: {items: {type: string, pattern: "^[0-9a-fA-F:.]+$"}}
server.maxTTLSeconds: {minimum: 1, maximum: 86400}
server.staleForSeconds: {minimum: 1, maximum: 86400}
server.upstreams: {items: {type: string, pattern: "^[0-9a-fA-F:.\\[\\]]+$"}}
server.tlsSecret: {maxLength: 253}
server.acmeDomain: {pattern: "^([a-z0-9_]([a-z0-9_-]*[a-z0-9_])?(\\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)*)?$"}
server.zoneFiles:
  items:
    type: object
    additionalProperties: false
    required: [zone, contents]
    properties:
      zone:
        type: string
        pattern: "^[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?(\\.[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?)*$"
        description: "The zone, such as example.net."
      contents: {type: string, minLength: 1, description: "Content of the zone file, with its SOA record."}
coredns.image.repository: {minLength: 1}
coredns.image.tag: {minLength: 1}
coredns.image.digest: {pattern: "^(sha256:[0-9a-f]{64})?$"}
coredns.image.pullPolicy: {enum: [Always, IfNotPresent, Never]}
coredns.replicas: {minimum: 1}
coredns.resources: {kubernetes: ResourceRequirements}
coredns.nodeSelector: {additionalProperties: {type: string}}
coredns.tolerations: {kubernetes: "[]Toleration"}
coredns.affinity: {kubernetes: Affinity}
service.type: {enum: [LoadBalancer, NodePort, ClusterIP]}
service.scope: {enum: ["", internal, public]}
service.platform: {enum: ["", aks, eks, gke, other]}
service.protocols: {uniqueItems: true, items: {type: string, enum: [UDP, TCP]}}
service.annotations: {additionalProperties: {type: string}}
service.labels: {additionalProperties: {type: string}}
service.clusterIP: {pattern: "^[0-9a-fA-F:.]*$"}
service.externalIPs: {items: {type: string, pattern: "^[0-9a-fA-F:.]+$"}}
service.nodePort: {minimum: 0, maximum: 65535}
service.loadBalancerIP: {pattern: "^[0-9a-fA-F:.]*$"}
service.loadBalancerSourceRanges: {items: {type: string, pattern: "^[0-9a-fA-F:.]+/[0-9]+$"}}
service.externalTrafficPolicy: {enum: ["", Cluster, Local]}
service.ipFamilyPolicy: {enum: ["", SingleStack, PreferDualStack, RequireDualStack]}
etcd.endpoints: {items: {type: string, pattern: "^https://[^/]+:[0-9]+$"}}
etcd.image.repository: {minLength: 1}
etcd.image.tag: {minLength: 1}
etcd.image.digest: {pattern: "^(sha256:[0-9a-f]{64})?$"}
etcd.image.pullPolicy: {enum: [Always, IfNotPresent, Never]}
etcd.replicas: {enum: [1, 3, 5]}
etcd.rejoin: {enum: [Auto, Always, Never]}
etcd.storage: {kubernetes: PersistentVolumeClaimSpec}
etcd.quotaBytes: {minimum: 1048576}
etcd.resources: {kubernetes: ResourceRequirements}
etcd.nodeSelector: {additionalProperties: {type: string}}
etcd.tolerations: {kubernetes: "[]Toleration"}
etcd.affinity: {kubernetes: Affinity}
etcd.service.type: {enum: [LoadBalancer, NodePort, ClusterIP]}
etcd.service.scope: {enum: ["", internal, public]}
etcd.service.annotations: {additionalProperties: {type: string}}
etcd.service.loadBalancerIP: {pattern: "^[0-9a-fA-F:.]*$"}
etcd.service.host: {pattern: "^([-a-z0-9.]*|[0-9a-fA-F:]+)$"}
etcd.service.loadBalancerSourceRanges: {items: {type: string, pattern: "^[0-9a-fA-F:.]+/[0-9]+$"}}
tls.certManager.issuerRef.kind: {enum: [Issuer, ClusterIssuer]}
tls.certManager.dnsNames: {items: {type: string, minLength: 1}}
tls.certManager.ipAddresses: {items: {type: string, pattern: "^[0-9a-fA-F:.]+$"}}
tls.certManager.duration: {pattern: "^[0-9]+h$"}
setup.image.digest: {pattern: "^(sha256:[0-9a-f]{64})?$"}
setup.image.pullPolicy: {enum: [Always, IfNotPresent, Never]}
setup.resources: {kubernetes: ResourceRequirements}
imagePullSecrets: {kubernetes: "[]LocalObjectReference"}
podLabels: {additionalProperties: {type: string}}
podSecurityContext: {kubernetes: PodSecurityContext}
networkPolicy.metricsFrom: {kubernetes: "[]NetworkPolicyPeer"}
networkPolicy.etcdClients: {kubernetes: "[]NetworkPolicyPeer"}
serviceMonitor.labels: {additionalProperties: {type: string}}
serviceMonitor.interval: {pattern: "^([0-9]+(ms|s|m|h))+$"}
serviceMonitor.scrapeTimeout: {pattern: "^([0-9]+(ms|s|m|h))*$"}
prometheusRule.labels: {additionalProperties: {type: string}}
prometheusRule.alertLabels: {additionalProperties: {type: string}}
prometheusRule.runbookURL: {pattern: "^(https?://.*)?$"}
prometheusRule.certificateDays: {type: integer, minimum: 1}
dashboard.labels: {additionalProperties: {type: string}}
dashboard.annotations: {additionalProperties: {type: string}}
