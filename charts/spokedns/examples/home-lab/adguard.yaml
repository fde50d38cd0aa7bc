# AdGuard Home instead of Pi-hole: add this file to ../home-lab.yaml.
webhook:
  providers:
    pihole: null
    lan:
      image: ghcr.io/muhlba91/external-dns-provider-adguard:TAG
      port: 8889 # the provider cloudflare uses 8888
      env:
        - {name: ADGUARD_URL, value: "http://192.168.1.2"}
        - {name: ADGUARD_USER, valueFrom: {secretKeyRef: {name: adguard, key: user}}}
        - {name: ADGUARD_PASSWORD, valueFrom: {secretKeyRef: {name: adguard, key: password}}}
        - {name: SERVER_PORT, value: "8889"}
        - {name: HEALTHZ_PORT, value: "8081"}
  config:
    views:
      internal:
        backend: {chain: {provider: lan}}
