# Add this file to an example for alerts, stricter NetworkPolicies, more replicas and a high pod priority. It requires the Prometheus
# operator's CRDs, and Prometheus in the namespace monitoring.
#
#     helm install dns charts/spokedns --values charts/spokedns/examples/split-horizon.yaml \
#         --values charts/spokedns/values-production.yaml
webhook:
  config:
    log: {format: json}
    rails: {maxDeleteShare: 0.3, maxDeleteMin: 10}
    names: {knownClasses: true}
  externalDNS: {logFormat: json}
  priorityClassName: system-cluster-critical
  podDisruptionBudget: {enabled: true}
  replicas: 2
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}], egress: {enabled: true}}
  serviceMonitor: {enabled: true}
  prometheusRule: {enabled: true}
  dashboard: {enabled: true}
ipcontroller:
  replicas: 3
  logFormat: json
  priorityClassName: system-cluster-critical
  podDisruptionBudget: {enabled: true}
  networkPolicy: {from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}], egress: {enabled: true}}
  serviceMonitor: {enabled: true}
  prometheusRule: {enabled: true}
  dashboard: {enabled: true}
corednsconfig:
  logFormat: json
  priorityClassName: system-cluster-critical
  podDisruptionBudget: {enabled: true}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  serviceMonitor: {enabled: true}
  prometheusRule: {enabled: true}
  dashboard: {enabled: true}
zonecontroller:
  logFormat: json
  priorityClassName: system-cluster-critical
  podDisruptionBudget: {enabled: true}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  serviceMonitor: {enabled: true}
  prometheusRule: {enabled: true}
  dashboard: {enabled: true}
centralDNS:
  coredns: {replicas: 3}
  priorityClassName: system-cluster-critical
  podDisruptionBudget: {onSingleNode: true}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  serviceMonitor: {enabled: true}
  prometheusRule: {enabled: true}
  dashboard: {enabled: true}
publicDNS: {priorityClassName: system-cluster-critical, podDisruptionBudget: {onSingleNode: true}}
internalDNS: {priorityClassName: system-cluster-critical, podDisruptionBudget: {onSingleNode: true}}
