# The hosts, and the names of the cluster's Ingresses, follow the site's changing public address at Gandi. Create the Secret first:
#
#     kubectl -n dns create secret generic gandi --from-literal=token=TOKEN
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  zones: [example.org]
  hosts: [home.example.org]
  customIP: wan
  backend:
    gandi: {secretName: gandi}
  externalDNS: {txtOwnerId: home} # each cluster of a zone needs its own
