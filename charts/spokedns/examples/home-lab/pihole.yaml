# Pi-hole 6 for internal clients, as a second release beside ../home-lab.yaml.
global: {spokednsRegistry: registry.example.org/spokedns}
webhook:
  externalDNS:
    sources: [gateway-httproute, ingress, service]
    registry: noop # Pi-hole cannot store ownership records (TXT), so no record is deleted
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
