apiVersion: v2
name: corednsconfig
description: Makes every cluster of a fleet forward the base domain to the central DNS. Each change is tested before and verified afterwards.
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.31.0-0" # for isIP in the rules of its CRDs
keywords: [dns, coredns, multi-cluster]
home: https://github.com/spokedns/spokedns
sources: [https://github.com/spokedns/spokedns]
