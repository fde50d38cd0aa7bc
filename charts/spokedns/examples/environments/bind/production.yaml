# What differs from ../../hub-and-spoke-bind.yaml in the production cluster.
webhook:
  externalDNS: {txtOwnerId: production}
  replicas: 2
