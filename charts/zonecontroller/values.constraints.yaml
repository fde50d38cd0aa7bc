# Constraints on the values in values.yaml, by path, as keywords of JSON Schema. make generate writes values.schema.json from both files.
# The keyword kubernetes names a type of the Kubernetes API, or a list of that type.
global.imagePullSecrets: {type: [array, object, string, "null"], items: {type: [object, string]}}
global.spokednsRegistry: {pattern: "^([^:/@\\s]+(:[0-9]+)?(/[^:@\\s]*)?)?$"}
fullnameOverride: {maxLength: 45}
image.digest: {pattern: "^(sha256:[0-9a-f]{64})?$"}
image.pullPolicy: {enum: [Always, IfNotPresent, Never]}
imagePullSecrets: {kubernetes: "[]LocalObjectReference"}
port: {minimum: 1024, maximum: 65535}
replicas: {type: [integer, "null"], minimum: 1, maximum: 10}
serverNamespaces: {uniqueItems: true, items: {type: string, pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"}}
rotatedSecrets: {uniqueItems: true, items: {type: string, pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}}
lease: {pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}
parallel: {minimum: 1}
poll: {pattern: "^([0-9]+(ms|s|m|h))+$"}
probe: {pattern: "^([0-9]+(ms|s|m|h))+$"}
transfer.port: {minimum: 1, maximum: 65535}
extraArgs: {items: {type: string, pattern: "^--"}}
env: {kubernetes: "[]EnvVar"}
logLevel: {enum: [debug, info, warn, error]}
logFormat: {enum: [text, json]}
resources: {kubernetes: ResourceRequirements}
serviceAccount.name: {maxLength: 253}
serviceAccount.annotations: {additionalProperties: {type: string}}
podLabels: {additionalProperties: {type: string}}
podAnnotations: {additionalProperties: {type: string}}
podSecurityContext: {kubernetes: PodSecurityContext}
nodeSelector: {additionalProperties: {type: string}}
tolerations: {kubernetes: "[]Toleration"}
affinity: {kubernetes: Affinity}
networkPolicy.metricsFrom: {kubernetes: "[]NetworkPolicyPeer"}
networkPolicy.serversFrom: {kubernetes: "[]NetworkPolicyPeer"}
serviceMonitor.labels: {additionalProperties: {type: string}}
serviceMonitor.interval: {pattern: "^([0-9]+(ms|s|m|h))+$"}
serviceMonitor.scrapeTimeout: {pattern: "^([0-9]+(ms|s|m|h))*$"}
prometheusRule.labels: {additionalProperties: {type: string}}
prometheusRule.alertLabels: {additionalProperties: {type: string}}
prometheusRule.runbookURL: {pattern: "^(https?://.*)?$"}
dashboard.labels: {additionalProperties: {type: string}}
dashboard.annotations: {additionalProperties: {type: string}}
