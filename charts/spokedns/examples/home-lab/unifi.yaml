# UniFi instead of Pi-hole: add this file to ../home-lab.yaml.
webhook:
  providers:
    pihole: null
    lan:
      image: ghcr.io/home-operations/external-dns-unifi-webhook:TAG
      port: 8889 # the provider cloudflare uses 8888
      env:
        - {name: UNIFI_HOST, value: "https://192.168.1.1"}
        - {name: UNIFI_API_KEY, valueFrom: {secretKeyRef: {name: unifi, key: key}}}
        - {name: SERVER_PORT, value: "8889"}
        - {name: HEALTH_SERVER_ADDR, value: ":8081"}
  config:
    views:
      internal:
        backend: {chain: {provider: lan}}
