# "make generate" renders ipcontroller.yaml from these values.
image: {repository: spokedns/ipcontroller}
networkPolicy: {from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
