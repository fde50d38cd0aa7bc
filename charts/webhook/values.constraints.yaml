# Constraints on the values in values.yaml, by path, as keywords of JSON Schema. make generate writes values.schema.json from both files.
# The keyword kubernetes names a type of the Kubernetes API, or a list of that type.
global.imagePullSecrets: {type: [array, object, string, "null"], items: {type: [object, string]}}
global.spokednsRegistry: {pattern: "^([^:/@\\s]+(:[0-9]+)?(/[^:@\\s]*)?)?$"}
zones: {items: {type: string, minLength: 1}}
backend: {additionalProperties: {type: [object, "null"]}}
customIP: {type: [string, array], items: {type: string}}
publish:
  description: "The only objects whose names are published, such as [{ingressClasses: [public]}]. An empty list publishes none. Default: all."
  type: array
  items: {type: object}
excludeIngressClasses: {items: {type: string, minLength: 1}}
hosts: {items: {type: string, minLength: 1}}
ttl: {type: [string, integer], minimum: 0, pattern: "^([0-9]+|([0-9]+(s|m|h))+)$"}
fullnameOverride: {maxLength: 50}
companion.podLabels: {additionalProperties: {type: string}}
replicas: {type: integer, minimum: 1}
image.digest: {pattern: "^(sha256:[0-9a-f]{64})?$"}
image.pullPolicy: {enum: [Always, IfNotPresent, Never]}
imagePullSecrets: {kubernetes: "[]LocalObjectReference"}
config:
  additionalProperties: false
  properties:
    views:
      type: [array, object]
      minItems: 1
      items: {type: object}
      minProperties: 1
      additionalProperties: {type: [object, "null"], propertyNames: {not: {const: name}}}
    targets: {type: object, additionalProperties: {properties: {static: {items: {type: string}}}}}
    overrides: {type: object}
    names: {type: object}
    heartbeat: {type: boolean}
    dryRun: {type: boolean}
    rails: {type: object}
    failover: {type: boolean}
    kubernetes: {type: object}
    log: {type: object}
providers:
  propertyNames: {pattern: "^[a-z0-9]([-a-z0-9]{0,40}[a-z0-9])?$"}
  additionalProperties:
    type: [object, "null"]
    additionalProperties: false
    dependencies: {port: [image]}
    properties:
      args: {type: array, items: {type: string, pattern: "^-"}, description: "Flags for the service."}
      env: {$ref: "#/properties/webhook/properties/env"}
      envFrom: {$ref: "#/properties/webhook/properties/envFrom"}
      secrets: {$ref: "#/properties/secrets"}
      resources: {$ref: "#/properties/webhook/properties/resources"}
      image: {type: string, minLength: 1, description: "Image of another webhook, with its tag."}
      port:
        type: integer
        minimum: 1
        maximum: 65535
        not: {enum: [7979, 7980, 8080, 8887]}
        description: "Port of that webhook. Default: 8888."
coredns.image.repository: {minLength: 1}
coredns.image.tag: {minLength: 1}
coredns.image.digest: {pattern: "^(sha256:[0-9a-f]{64})?$"}
coredns.image.pullPolicy: {enum: [Always, IfNotPresent, Never]}
coredns.service.type: {enum: [LoadBalancer, NodePort, ClusterIP]}
coredns.service.scope: {enum: ["", internal, public]}
coredns.service.platform: {enum: ["", aks, eks, gke, other]}
coredns.service.protocols: {uniqueItems: true, items: {type: string, enum: [UDP, TCP]}}
coredns.service.annotations: {additionalProperties: {type: string}}
coredns.service.labels: {additionalProperties: {type: string}}
coredns.service.clusterIP: {pattern: "^[0-9a-fA-F:.]*$"}
coredns.service.externalIPs: {items: {type: string, pattern: "^[0-9a-fA-F:.]+$"}}
coredns.service.nodePort: {minimum: 0, maximum: 65535}
coredns.service.loadBalancerIP: {pattern: "^[0-9a-fA-F:.]*$"}
coredns.service.loadBalancerSourceRanges: {items: {type: string, pattern: "^[0-9a-fA-F:.]+/[0-9]+$"}}
coredns.service.externalTrafficPolicy: {enum: ["", Cluster, Local]}
coredns.service.ipFamilyPolicy: {enum: ["", SingleStack, PreferDualStack, RequireDualStack]}
coredns.resources: {kubernetes: ResourceRequirements}
webhook.pagesListen: {pattern: "^(.*:[0-9]{1,5})?$"}
webhook.extraArgs: {items: {type: string, pattern: "^--"}}
webhook.env: {kubernetes: "[]EnvVar"}
webhook.envFrom: {kubernetes: "[]EnvFromSource"}
webhook.resources: {kubernetes: ResourceRequirements}
secrets:
  items:
    type: object
    additionalProperties: false
    required: [secretName, mountPath]
    properties:
      secretName: {type: string, minLength: 1, description: "Name of the Secret."}
      mountPath: {type: string, pattern: "^/", description: "Directory in the webhook's container."}
      optional: {type: boolean, description: "Start even if the Secret does not exist."}
      items:
        type: array
        description: "Keys to mount, and their file names. Default: all keys."
        items:
          type: object
          additionalProperties: false
          required: [key, path]
          properties: {key: {type: string}, path: {type: string}}
identity.azure.clientId: {pattern: "^([0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})?$"}
identity.azure.tenantId: {pattern: "^([0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})?$"}
identity.google.serviceAccount: {pattern: "^([^@]+@[^@]+\\.gserviceaccount\\.com)?$"}
identity.aws.roleArn: {pattern: "^(arn:aws[a-z-]*:iam::[0-9]{12}:role/.+)?$"}
externalDNS.image.repository: {minLength: 1}
externalDNS.image.digest: {pattern: "^(sha256:[0-9a-f]{64})?$"}
externalDNS.image.pullPolicy: {enum: [Always, IfNotPresent, Never]}
externalDNS.sources:
  minItems: 1
  uniqueItems: true
  items:
    type: string
    enum:
      - service
      - ingress
      - node
      - pod
      - crd
      - gateway-httproute
      - gateway-grpcroute
      - gateway-tlsroute
      - gateway-tcproute
      - gateway-udproute
      - istio-gateway
      - istio-virtualservice
      - traefik-proxy
      - contour-httpproxy
      - openshift-route
      - f5-virtualserver
      - f5-transportserver
      - ambassador-host
      - kong-tcpingress
      - gloo-proxy
      - skipper-routegroup
externalDNS.policy: {enum: ["", sync, upsert-only, create-only]}
externalDNS.interval: {pattern: "^([0-9]+(\\.[0-9]+)?(ms|s|m|h))+$"}
externalDNS.registry: {enum: [txt, noop, dynamodb, aws-sd, crd]}
externalDNS.txtOwnerId: {pattern: "^[^\\s,=\"]*$"}
externalDNS.txtEncryptSecret: {pattern: "^[a-z0-9.-]*$"}
externalDNS.managedRecordTypes:
  minItems: 1
  uniqueItems: true
  items: {type: string, enum: [A, AAAA, CNAME, MX, NAPTR, NS, PTR, SRV, TXT]}
externalDNS.annotationPrefix: {pattern: "^([a-z0-9.-]+/)?$"}
externalDNS.namespace: {pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$"}
externalDNS.ingressClasses: {items: {type: string, minLength: 1}}
externalDNS.serviceTypes: {uniqueItems: true, items: {type: string, enum: [ClusterIP, NodePort, LoadBalancer, ExternalName]}}
externalDNS.gateway.namespace: {pattern: "^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$"}
externalDNS.eventsEmit: {uniqueItems: true, items: {type: string, enum: [RecordReady, RecordDeleted, RecordError]}}
externalDNS.logLevel: {enum: [panic, debug, info, warning, error, fatal]}
externalDNS.logFormat: {enum: [text, json]}
externalDNS.extraArgs: {items: {type: string, pattern: "^--"}}
externalDNS.env: {kubernetes: "[]EnvVar"}
externalDNS.resources: {kubernetes: ResourceRequirements}
serviceAccount.name: {maxLength: 253}
serviceAccount.annotations: {additionalProperties: {type: string}}
serviceAccount.labels: {additionalProperties: {type: string}}
rbac.extraRules: {kubernetes: "[]PolicyRule"}
podLabels: {additionalProperties: {type: string}}
podAnnotations: {additionalProperties: {type: string}}
podSecurityContext: {kubernetes: PodSecurityContext}
extraVolumes: {kubernetes: "[]Volume"}
extraVolumeMounts: {kubernetes: "[]VolumeMount"}
extraContainers: {kubernetes: "[]Container"}
terminationGracePeriodSeconds: {type: integer, minimum: 0}
nodeSelector: {additionalProperties: {type: string}}
tolerations: {kubernetes: "[]Toleration"}
affinity: {kubernetes: Affinity}
networkPolicy.metricsFrom: {kubernetes: "[]NetworkPolicyPeer"}
networkPolicy.egress.apiServerPorts: {minItems: 1, items: {type: integer, minimum: 1, maximum: 65535}}
networkPolicy.egress.extra: {kubernetes: "[]NetworkPolicyEgressRule"}
serviceMonitor.labels: {additionalProperties: {type: string}}
serviceMonitor.interval: {pattern: "^([0-9]+(ms|s|m|h))+$"}
serviceMonitor.scrapeTimeout: {pattern: "^([0-9]+(ms|s|m|h))*$"}
prometheusRule.labels: {additionalProperties: {type: string}}
prometheusRule.alertLabels: {additionalProperties: {type: string}}
prometheusRule.runbookURL: {pattern: "^(https?://.*)?$"}
prometheusRule.syncedWithinSeconds: {type: integer, minimum: 1}
prometheusRule.certificateDays: {type: integer, minimum: 1}
dashboard.labels: {additionalProperties: {type: string}}
dashboard.annotations: {additionalProperties: {type: string}}
externalSecrets:
  items:
    type: object
    additionalProperties: false
    required: [name, secretStoreRef, data]
    properties:
      name: {type: string, minLength: 1, description: "Name of the ExternalSecret and its Secret."}
      refreshInterval: {type: string, description: "Refresh interval. Default: 1h."}
      secretStoreRef:
        type: object
        additionalProperties: false
        required: [name]
        properties: {name: {type: string}, kind: {type: string, enum: [SecretStore, ClusterSecretStore]}}
      data:
        type: array
        minItems: 1
        items:
          type: object
          additionalProperties: false
          required: [secretKey, remoteRef]
          properties:
            secretKey: {type: string}
            remoteRef:
              type: object
              additionalProperties: false
              required: [key]
              properties: {key: {type: string}, property: {type: string}, version: {type: string}}
extraObjects: {items: {type: object}}
