# GKE only admits pods of a system priority class beside a quota for that class. This one limits nothing.
apiVersion: v1
kind: ResourceQuota
metadata: {name: spokedns-webhook, namespace: dns}
spec:
  hard: {pods: 1G}
  scopeSelector:
    matchExpressions:
      - {scopeName: PriorityClass, operator: In, values: [system-cluster-critical]}
