# Two Internet connections, which the router selects by the node.
global: {spokednsRegistry: registry.example.org/spokedns}
nodeSelector: {line: fiber}
podDisruptionBudget: {enabled: true}
serviceMonitor: {enabled: true}
prometheusRule: {enabled: true}
lines:
  lte: {nodeSelector: {line: lte}, router: "natpmp://192.168.8.1"}
