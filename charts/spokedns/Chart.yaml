apiVersion: v2
name: spokedns
description: DNS for Kubernetes behind hubs, firewalls and changing addresses. All charts of spokedns in one release.
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.29.0-0"
keywords: [dns, external-dns, hub-and-spoke, split-horizon, wan-ip, coredns]
home: https://github.com/spokedns/spokedns
sources: [https://github.com/spokedns/spokedns]
dependencies:
  - name: webhook
    version: 0.10.0
    repository: file://../webhook
    condition: install.webhook
  - name: ipcontroller
    version: 0.10.0
    repository: file://../ipcontroller
    condition: install.ipcontroller
  - name: corednsconfig
    version: 0.10.0
    repository: file://../corednsconfig
    condition: install.corednsconfig
  - name: zonecontroller
    version: 0.10.0
    repository: file://../zonecontroller
    condition: install.zonecontroller
  - name: central-dns
    alias: centralDNS
    version: 0.10.0
    repository: file://../central-dns
    condition: install.centralDNS
  # One for each audience: a single server could not distinguish clients behind NAT.
  - name: nameserver
    alias: publicDNS
    version: 0.10.0
    repository: file://../nameserver
    condition: install.publicDNS
  - name: nameserver
    alias: internalDNS
    version: 0.10.0
    repository: file://../nameserver
    condition: install.internalDNS
