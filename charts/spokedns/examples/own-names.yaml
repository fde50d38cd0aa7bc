# The cluster answers for its own names, with one pod: the hosts of Ingresses and routes, and NAME.NAMESPACE.example.org of load balancers.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  zones: [example.org]
  backend: {coredns: {}}
