# What differs from ../../hub-and-spoke-aws.yaml in the production cluster.
webhook:
  identity: {aws: {roleArn: "arn:aws:iam::111122223333:role/spokedns"}}
  externalDNS: {txtOwnerId: production}
  replicas: 2
