# Constraints on the values in values.yaml, by path, as keywords of JSON Schema. make generate writes values.schema.json from both files.
# The keyword kubernetes names a type of the Kubernetes API, or a list of that type.
global.imagePullSecrets: {type: [array, object, string, "null"], items: {type: [object, string]}}
fullnameOverride: {maxLength: 45}
image.repository: {minLength: 1}
image.tag: {minLength: 1}
image.digest: {pattern: "^(sha256:[0-9a-f]{64})?$"}
image.pullPolicy: {enum: [Always, IfNotPresent, Never]}
imagePullSecrets: {kubernetes: "[]LocalObjectReference"}
replicas: {minimum: 1, maximum: 20}
primary: {enum: [First, Hidden, None]}
zones: {additionalProperties: {type: object, required: [nameServers], properties: {nameServers: {type: array, minItems: 1}}}}
secondaryZones: {additionalProperties: {type: array, minItems: 1, items: {type: string, pattern: "^[^;{}]+$"}}}
clusterDomain: {pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}
dnsServers.labels: {additionalProperties: {type: string}}
dnsServers.allowedNamespaces: {items: {type: string}}
dnsServers.zoneNames: {items: {type: object}}
control.rotateAfter: {pattern: "^([0-9]+h)?$"}
kubectl.image.repository: {minLength: 1}
kubectl.image.tag: {minLength: 1}
threads: {minimum: 1}
storage: {kubernetes: PersistentVolumeClaimSpec}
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
resources: {kubernetes: ResourceRequirements}
sidecars: {kubernetes: "[]Container"}
podLabels: {additionalProperties: {type: string}}
podAnnotations: {additionalProperties: {type: string}}
podSecurityContext: {kubernetes: PodSecurityContext}
nodeSelector: {additionalProperties: {type: string}}
tolerations: {kubernetes: "[]Toleration"}
affinity: {kubernetes: Affinity}
networkPolicy.controlFrom: {kubernetes: "[]NetworkPolicyPeer"}
networkPolicy.ingress: {kubernetes: "[]NetworkPolicyIngressRule"}
