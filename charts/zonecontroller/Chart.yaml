apiVersion: v2
name: zonecontroller
description: DNS zones and records as Kubernetes objects, on BIND, Knot DNS and similar servers.
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.31.0-0" # for isIP in the rules of its CRDs
keywords: [dns, bind, rfc2136, zones]
home: https://github.com/spokedns/spokedns
sources: [https://github.com/spokedns/spokedns]
