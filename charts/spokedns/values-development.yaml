# Add this file to an example for debug logs and one replica of each program. The webhook logs changes, but does not make them,
# so this file does not fit the backend coredns.
#
#     helm install dns charts/spokedns --values charts/spokedns/examples/split-horizon.yaml \
#         --values charts/spokedns/values-development.yaml
webhook:
  config:
    dryRun: true
    log: {level: debug}
  externalDNS:
    logLevel: debug
    policy: upsert-only
ipcontroller:
  replicas: 1
  logLevel: debug
corednsconfig:
  replicas: 1
  logLevel: debug
zonecontroller:
  replicas: 1
  logLevel: debug
centralDNS:
  coredns: {replicas: 1}
  etcd:
    replicas: 1
    storage: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  podDisruptionBudget: {enabled: false}
publicDNS:
  replicas: 1
  podDisruptionBudget: {enabled: false}
internalDNS:
  replicas: 1
  podDisruptionBudget: {enabled: false}
