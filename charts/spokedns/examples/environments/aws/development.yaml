# What differs from ../../hub-and-spoke-aws.yaml in the development cluster.
webhook:
  identity: {aws: {roleArn: "arn:aws:iam::222233334444:role/spokedns"}}
  externalDNS: {txtOwnerId: development}
  zones: [dev.example.org]
  customIP: 203.0.113.11
  backend: {route53: {roles: ["arn:aws:iam::444455556666:role/dns-development"]}}
  config: {views: {internal: {backend: {route53: {roles: ["arn:aws:iam::444455556666:role/dns-development"]}}}}}
