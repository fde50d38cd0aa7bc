# Two instances of external-dns, each with its own filter, owner ID and BIND server. docs/migrate/external-dns.md replaces them.
apiVersion: apps/v1
kind: Deployment
metadata: {name: external-dns-public, namespace: dns}
spec:
  selector: {matchLabels: {app: external-dns-public}}
  template:
    metadata: {labels: {app: external-dns-public}}
    spec:
      containers:
        - name: external-dns
          image: registry.k8s.io/external-dns/external-dns:v0.24.0
          args:
            - --source=ingress
            - --ingress-class=public
            - --txt-prefix=public-%{record_type}.
            - --rfc2136-min-ttl=10m
            - --policy=sync
            - --txt-owner-id=public
            - --domain-filter=example.org
            - --provider=rfc2136
            - --rfc2136-host=192.0.2.53
            - --rfc2136-port=53
            - --rfc2136-zone=example.org
            - --rfc2136-axfr
            - --rfc2136-tsig-keyname=externaldns
            - --rfc2136-tsig-secret-alg=hmac-sha256
          env:
            - {name: EXTERNAL_DNS_RFC2136_TSIG_SECRET, valueFrom: {secretKeyRef: {name: tsig-public, key: secret}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: external-dns-internal, namespace: dns}
spec:
  selector: {matchLabels: {app: external-dns-internal}}
  template:
    metadata: {labels: {app: external-dns-internal}}
    spec:
      containers:
        - name: external-dns
          image: registry.k8s.io/external-dns/external-dns:v0.24.0
          args:
            - --source=ingress
            - --label-filter=dns notin (public-only)
            - --rfc2136-min-ttl=1m
            - --policy=sync
            - --txt-owner-id=internal
            - --domain-filter=example.org
            - --provider=rfc2136
            - --rfc2136-host=10.0.0.53
            - --rfc2136-port=53
            - --rfc2136-zone=example.org
            - --rfc2136-axfr
            - --rfc2136-tsig-keyname=externaldns
            - --rfc2136-tsig-secret-alg=hmac-sha256
          env:
            - {name: EXTERNAL_DNS_RFC2136_TSIG_SECRET, valueFrom: {secretKeyRef: {name: tsig-internal, key: secret}}}
