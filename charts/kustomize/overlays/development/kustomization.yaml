# The webhook logs changes, but does not make them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../base, ../../ipcontroller] # remove ipcontroller if your public address is static
images:
  - {name: spokedns/webhook, newName: registry.example.org/spokedns/webhook, newTag: 0.10.0}
  - {name: spokedns/ipcontroller, newName: registry.example.org/spokedns/ipcontroller, newTag: 0.10.0}
# The name has no hash, so that the webhook applies a changed configuration without a restart.
configMapGenerator:
  - {name: spokedns-webhook, namespace: dns, behavior: replace, files: [config.yaml], options: {disableNameSuffixHash: true}}
patches:
  - target: {kind: NetworkPolicy, name: spokedns-webhook}
    patch: |
      - {op: replace, path: /spec/ingress/0/from, value: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]}
