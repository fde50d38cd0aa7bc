# Custom address providers, an IPv6 prefix, and no roles.
image: {repository: registry.example.org/spokedns/ipcontroller, tag: v1.0.0}
ipv4: {sources: ["a=https://a.example.org/", "b=https://b.example.org/", "c=stun://c.example.org"]}
ipv6: {mode: prefix, hostId: "::53", prefixBits: 56, sources: ["a=https://a.example.org/", "b=https://b.example.org/", "c=stun://c.example.org"]}
networkPolicy: {egress: {enabled: true}}
rbac: {create: false}
serviceAccount: {create: false, name: default}
service: {enabled: false}
podDisruptionBudget: {enabled: false}
