# What differs from ../../hub-and-spoke-google.yaml in the staging cluster.
webhook:
  identity: {google: {serviceAccount: spokedns-staging@dns-public-1234.iam.gserviceaccount.com}}
  externalDNS: {txtOwnerId: staging}
  zones: [staging.example.org]
  customIP: 203.0.113.12
