apiVersion: v2
name: central-dns
description: The central DNS of a fleet of clusters. CoreDNS answers from an etcd into which every cluster writes its own zone.
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.29.0-0"
keywords: [dns, coredns, etcd]
home: https://github.com/spokedns/spokedns
sources: [https://github.com/spokedns/spokedns]
