# What differs from ../../hub-and-spoke-bind.yaml in the development cluster.
webhook:
  externalDNS: {txtOwnerId: development}
  zones: [dev.example.org]
  customIP: 203.0.113.11
  backend: {rfc2136: {tsig: {name: development}}} # a key that may only update this zone
