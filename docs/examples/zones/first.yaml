# A first zone for the release "dns" of charts/spokedns/examples/zones-as-objects.yaml.
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSZone
metadata: {name: example.com, namespace: dns}
spec:
  zoneName: example.com
  soa: {primaryNS: ns1.example.com, adminEmail: admin@example.com}
  serverSelector: {matchLabels: {dns.spokedns.io/nameserver: dns-public-dns}}
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata: {name: web, namespace: dns}
spec: {zone: {name: example.com}, name: www, type: A, values: [203.0.113.80]}
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata: {name: spf, namespace: dns}
spec: {zone: {name: example.com}, name: "@", type: TXT, values: ["v=spf1 mx -all"]}
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata: {name: blog, namespace: dns}
spec: {zone: {name: example.com}, name: blog, type: CNAME, values: [www.example.com.]}
