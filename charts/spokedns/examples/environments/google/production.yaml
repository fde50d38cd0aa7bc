# What differs from ../../hub-and-spoke-google.yaml in the production cluster.
webhook:
  identity: {google: {serviceAccount: spokedns-production@dns-public-1234.iam.gserviceaccount.com}}
  externalDNS: {txtOwnerId: production}
  replicas: 2
