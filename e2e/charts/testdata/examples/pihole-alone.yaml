# Pi-hole in a release of its own, without ownership records.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS:
    sources: [gateway-httproute, ingress, service]
    registry: noop
  providers:
    pihole:
      args: ["--pihole-server=http://192.168.1.2"]
      env: [{name: EXTERNAL_DNS_PIHOLE_PASSWORD, valueFrom: {secretKeyRef: {name: pihole, key: password}}}]
  config:
    views:
      internal:
        zones: [example.org]
        backend: {chain: {provider: pihole}}
        rules: [{action: keep}]
