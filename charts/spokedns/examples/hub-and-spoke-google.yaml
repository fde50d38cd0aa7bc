# A spoke in Google Cloud behind the hub's firewall. The pod writes by workload identity, into the hub's project.
webhook:
  image: {repository: registry.example.org/spokedns/webhook}
  networkPolicy: {metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
  identity:
    google: {serviceAccount: spokedns@dns-public-1234.iam.gserviceaccount.com}
  externalDNS:
    sources: [ingress, service]   # and gateway-httproute, where the Gateway API is installed
    txtOwnerId: spoke-1
    interval: 10s            # Google counts requests
  config:
    names: {exclusive: true} # no team gets a name that another one has
    views:
      - name: public
        zones: [example.org]
        backend:
          clouddns: {projects: [dns-public-1234], visibility: public}
        rules:
          - {match: {ingressClasses: [nginx-internal]}, action: drop}
          - {action: rewrite, target: firewall, evenWithoutAddress: true}
    targets:
      firewall: {static: ["203.0.113.10"]}
