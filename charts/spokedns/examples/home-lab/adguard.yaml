# AdGuard Home instead of UniFi: replace the provider lan in ../home-lab.yaml with this one.
webhook:
  providers:
    lan:
      image: ghcr.io/muhlba91/external-dns-provider-adguard:TAG
      port: 8889 # the provider cloudflare uses 8888
      env:
        - {name: ADGUARD_URL, value: "http://192.168.1.2"}
        - {name: ADGUARD_USER, valueFrom: {secretKeyRef: {name: adguard, key: user}}}
        - {name: ADGUARD_PASSWORD, valueFrom: {secretKeyRef: {name: adguard, key: password}}}
        - {name: SERVER_PORT, value: "8889"}
        - {name: HEALTHZ_PORT, value: "8081"}
