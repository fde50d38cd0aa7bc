# A spoke in Google Cloud behind the hub's firewall. The public zone has the public names, with the firewall's address. The private zone
# has all names, with their own addresses. The zones are in the hub's projects, and the pod authenticates with workload identity.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  identity:
    google: {serviceAccount: spokedns@dns-public-1234.iam.gserviceaccount.com}
  externalDNS:
    # sources: [ingress, service, gateway-httproute]   # if the Gateway API is installed
    txtOwnerId: spoke-1
  config:
    views: # by name, so that the files in environments/ can change single settings
      public:
        zones: [example.org]
        backend:
          clouddns:
            projects: [dns-public-1234]
            visibility: public
        rules: # set the class of your public Ingresses, and your public Gateway
          - {match: {wildcard: true}, action: drop} # a wildcard needs a rule of its own before this one
          - {match: {ingressClasses: [public]}, action: rewrite, target: firewall, evenWithoutAddress: true}
          - {match: {gateways: [network/external]}, action: rewrite, target: firewall, evenWithoutAddress: true}
          # Services and DNSEndpoints (source crd). TXT and MX records must also be in externalDNS.managedRecordTypes.
          - {match: {kinds: [service, crd], labels: {dns: public}}, action: rewrite, target: firewall,
             keepAliases: true, evenWithoutAddress: true}
          - {action: drop}
      internal:
        zones: [example.org]
        backend:
          clouddns:
            projects: [hub-network-1234]
            visibility: private
        rules: [{action: keep}]
    targets:
      firewall: {static: ["203.0.113.10"]}
