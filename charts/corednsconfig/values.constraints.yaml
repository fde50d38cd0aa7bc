# Constraints on the values in values.yaml, by path, as keywords of JSON Schema. make generate writes values.schema.json from both files.
# The keyword kubernetes names a type of the Kubernetes API, or a list of that type.
global.imagePullSecrets: {type: [array, object, string, "null"], items: {type: [object, string]}}
global.spokednsRegistry: {pattern: "^([^:/@\\s]+(:[0-9]+)?(/[^:@\\s]*)?)?$"}
fullnameOverride: {maxLength: 45}
image.digest: {pattern: "^(sha256:[0-9a-f]{64})?$"}
image.pullPolicy: {enum: [Always, IfNotPresent, Never]}
imagePullSecrets: {kubernetes: "[]LocalObjectReference"}
replicas: {minimum: 1, maximum: 10}
sources: {minItems: 1, uniqueItems: true, items: {type: string, enum: [Local, Kubeconfig, ClusterAPI, OpenMCP]}}
secretsNamespace: {pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$", maxLength: 63}
joinForwarding: {type: object}
joinValues: {type: object}
joinNamespace: {pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$", maxLength: 63}
joinConfigMap: {maxLength: 253}
joinCASecret: {maxLength: 253}
local.dnsNamespaces: {minItems: 1, uniqueItems: true, items: {type: string, enum: [kube-system, openshift-dns]}}
local.mode: {enum: [Plan, Apply]}
local.loadGate: {enum: [Auto, Require, "Off"]}
local.installRights:
  items:
    type: object
    additionalProperties: false
    required: [rules]
    properties:
      namespace: {type: string, description: "Namespace of the permissions. Default: the whole cluster."}
      rules: {type: array, minItems: 1, items: {type: object}, description: "Rules of a Role or ClusterRole."}
removal.patience: {pattern: "^([0-9]+(ms|s|m|h))+$"}
lease: {pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"}
annotation: {minLength: 1}
discover: {pattern: "^([0-9]+(ms|s|m|h))+$"}
resync: {pattern: "^([0-9]+(ms|s|m|h))+$"}
parallel: {minimum: 1}
externalDNS.chart: {pattern: "^((oci|https)://.+|[^:/]*)$"}
externalDNS.repository: {pattern: "^(https://.+)?$"}
externalDNS.path: {pattern: "^([^/].*[^/]|[^/]?)$"}
externalDNS.credentialsSecret: {maxLength: 253}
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
forwardings: {additionalProperties: {type: object}}
serviceMonitor.labels: {additionalProperties: {type: string}}
serviceMonitor.interval: {pattern: "^([0-9]+(ms|s|m|h))+$"}
serviceMonitor.scrapeTimeout: {pattern: "^([0-9]+(ms|s|m|h))*$"}
prometheusRule.labels: {additionalProperties: {type: string}}
prometheusRule.alertLabels: {additionalProperties: {type: string}}
prometheusRule.certificateDays: {type: integer, minimum: 1}
prometheusRule.runbookURL: {pattern: "^(https?://.*)?$"}
dashboard.labels: {additionalProperties: {type: string}}
dashboard.annotations: {additionalProperties: {type: string}}
