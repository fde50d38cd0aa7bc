# What differs from ../../hub-and-spoke-aws.yaml in the development cluster.
webhook:
  identity: {aws: {roleArn: "arn:aws:iam::222233334444:role/spokedns"}}
  externalDNS: {txtOwnerId: development}
  config:
    views:
      public: {zones: [dev.example.org], backend: {route53: {roles: ["arn:aws:iam::444455556666:role/dns-development"]}}}
      internal: {zones: [dev.example.org], backend: {route53: {roles: ["arn:aws:iam::444455556666:role/dns-development"]}}}
    targets:
      firewall: {static: ["203.0.113.11"]}
