# What differs from ../../hub-and-spoke-aws.yaml in the staging cluster.
webhook:
  identity: {aws: {roleArn: "arn:aws:iam::333344445555:role/spokedns"}}
  externalDNS: {txtOwnerId: staging}
  zones: [staging.example.org]
  customIP: 203.0.113.12
  backend: {route53: {roles: ["arn:aws:iam::444455556666:role/dns-staging"]}}
  config: {views: {internal: {backend: {route53: {roles: ["arn:aws:iam::444455556666:role/dns-staging"]}}}}}
