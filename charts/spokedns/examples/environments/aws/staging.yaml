# What differs from ../../hub-and-spoke-aws.yaml in the staging cluster.
webhook:
  identity: {aws: {roleArn: "arn:aws:iam::333344445555:role/spokedns"}}
  externalDNS: {txtOwnerId: staging}
  config:
    views:
      public: {zones: [staging.example.org], backend: {route53: {roles: ["arn:aws:iam::444455556666:role/dns-staging"]}}}
      internal: {zones: [staging.example.org], backend: {route53: {roles: ["arn:aws:iam::444455556666:role/dns-staging"]}}}
    targets:
      firewall: {static: ["203.0.113.12"]}
