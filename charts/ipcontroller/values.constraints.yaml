# Constraints on the values in values.yaml, by path, as keywords of JSON Schema. make generate writes values.schema.json from both files.
# The keyword kubernetes names a type of the Kubernetes API, or a list of that type.
global.imagePullSecrets: {type: [array, object, string, "null"], items: {type: [object, string]}}
global.spokednsRegistry: {pattern: "^([^:/@\\s]+(:[0-9]+)?(/[^:@\\s]*)?)?$"}
fullnameOverride: {maxLength: 50}
image.digest: {pattern: "^(sha256:[0-9a-f]{64})?$"}
image.pullPolicy: {enum: [Always, IfNotPresent, Never]}
imagePullSecrets: {kubernetes: "[]LocalObjectReference"}
port: {minimum: 1024, maximum: 65535}
replicas: {type: [integer, "null"], minimum: 1, maximum: 10}
configMap: {pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}
lease: {pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}
ipv4.mode: {enum: [echo, service, node, interface, static, "off"]}
ipv4.sources: {items: {type: string, pattern: "^[^=]+=[a-z+]+://.+"}}
ipv4.bind: {pattern: "^[^\\s/:]{0,15}$"}
ipv4.address: {pattern: "^([0-9]{1,3}(\\.[0-9]{1,3}){3})?$"}
ipv4.service: {pattern: "^([a-z0-9-]+/[a-z0-9-]+)?$"}
ipv6.mode: {enum: [echo, service, node, interface, prefix, static, "off"]}
ipv6.sources: {items: {type: string, pattern: "^[^=]+=[a-z+]+://.+"}}
ipv6.bind: {pattern: "^[^\\s/]*$"}
ipv6.address: {pattern: "^([0-9a-fA-F:]*:[0-9a-fA-F:.]*)?$"}
ipv6.service: {pattern: "^([a-z0-9-]+/[a-z0-9-]+)?$"}
ipv6.prefixBits: {minimum: 1, maximum: 127}
ipv6.hostId: {pattern: "^(::[0-9a-fA-F:]+)?$"}
need: {minimum: 1}
router: {pattern: "^((natpmp|upnp\\+http|ssdp)://.+)?$"}
lines:
  additionalProperties:
    type: object
    additionalProperties: false
    properties:
      ipv4: {$ref: "#/properties/ipv4"}
      ipv6: {$ref: "#/properties/ipv6"}
      need: {$ref: "#/properties/need"}
      router: {$ref: "#/properties/router"}
      names: {$ref: "#/properties/names"}
      updateURLs: {$ref: "#/properties/updateURLs"}
      port: {$ref: "#/properties/port"}
      hostNetwork: {$ref: "#/properties/hostNetwork"}
      replicas: {$ref: "#/properties/replicas"}
      nodeSelector: {$ref: "#/properties/nodeSelector"}
      tolerations: {$ref: "#/properties/tolerations"}
      affinity: {$ref: "#/properties/affinity"}
      podLabels: {$ref: "#/properties/podLabels"}
      podAnnotations: {$ref: "#/properties/podAnnotations"}
      extraArgs: {$ref: "#/properties/extraArgs"}
names: {items: {type: string, pattern: "^[a-zA-Z0-9]([-a-zA-Z0-9.]*[a-zA-Z0-9])?$"}}
nameServers: {items: {type: string, pattern: "^[0-9a-fA-F:.\\[\\]]+$"}}
updateURLs:
  items:
    type: object
    additionalProperties: false
    required: [secretName]
    properties:
      secretName: {type: string, maxLength: 253, pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}
      post: {type: string}
      refresh: {type: string, pattern: "^([1-9][0-9]{0,3}[hd]|never)?$"}
extraArgs: {items: {type: string, pattern: "^--"}}
env: {kubernetes: "[]EnvVar"}
logLevel: {enum: [debug, info, warn, error]}
logFormat: {enum: [text, json]}
resources: {kubernetes: ResourceRequirements}
serviceAccount.name: {maxLength: 253}
serviceAccount.annotations: {additionalProperties: {type: string}}
service.type: {enum: [ClusterIP, NodePort, LoadBalancer]}
service.port: {minimum: 1, maximum: 65535}
service.extraPorts: {uniqueItems: true, items: {type: integer, minimum: 1, maximum: 65535}}
service.annotations: {additionalProperties: {type: string}}
podLabels: {additionalProperties: {type: string}}
podAnnotations: {additionalProperties: {type: string}}
podSecurityContext: {kubernetes: PodSecurityContext}
nodeSelector: {additionalProperties: {type: string}}
tolerations: {kubernetes: "[]Toleration"}
affinity: {kubernetes: Affinity}
networkPolicy.from: {kubernetes: "[]NetworkPolicyPeer"}
networkPolicy.egress.apiServerPorts: {minItems: 1, items: {type: integer, minimum: 1, maximum: 65535}}
networkPolicy.egress.extra: {kubernetes: "[]NetworkPolicyEgressRule"}
serviceMonitor.labels: {additionalProperties: {type: string}}
serviceMonitor.interval: {pattern: "^([0-9]+(ms|s|m|h))+$"}
serviceMonitor.scrapeTimeout: {pattern: "^([0-9]+(ms|s|m|h))*$"}
prometheusRule.labels: {additionalProperties: {type: string}}
prometheusRule.alertLabels: {additionalProperties: {type: string}}
prometheusRule.runbookURL: {pattern: "^(https?://.*)?$"}
dashboard.labels: {additionalProperties: {type: string}}
dashboard.annotations: {additionalProperties: {type: string}}
