# What differs from ../../hub-and-spoke-google.yaml in the development cluster.
webhook:
  identity: {google: {serviceAccount: spokedns-development@dns-public-1234.iam.gserviceaccount.com}}
  externalDNS: {txtOwnerId: development}
  zones: [dev.example.org]
  customIP: 203.0.113.11
