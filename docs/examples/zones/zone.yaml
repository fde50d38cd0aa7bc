# A zone on the servers of release "bind" of chart nameserver, and its records.
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSZone
metadata:
  name: example.org
  namespace: dns
spec:
  zoneName: example.org
  soa:
    primaryNS: ns1.example.org
    adminEmail: hostmaster@example.org
  nameServers:
    - hostname: ns1.example.org
      ipv4Addresses: [192.0.2.53]
    - hostname: ns2.example.net               # its address is in the zone example.net
  serverSelector:
    matchLabels: {dns.spokedns.io/nameserver: bind-nameserver}
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata:
  name: www
  namespace: dns
spec:
  zone: {name: example.org}
  name: www
  type: A
  values: [192.0.2.80, 192.0.2.81]
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata:
  name: mail
  namespace: dns
spec:
  zone: {name: example.org}
  name: "@"
  type: MX
  values: ["10 mail.example.net."]
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSRecord
metadata:
  name: mail-backup                           # one RRset with the MX above
  namespace: dns
spec:
  zone: {name: example.org}
  name: "@"
  type: MX
  values: ["20 backup.example.net."]
