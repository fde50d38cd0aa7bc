apiVersion: v2
name: nameserver
description: Authoritative name servers in the cluster, for zonecontroller and external-dns. BIND with persistent volumes.
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.29.0-0"
keywords: [dns, bind, named, nameserver]
home: https://github.com/spokedns/spokedns
sources: [https://github.com/spokedns/spokedns]
