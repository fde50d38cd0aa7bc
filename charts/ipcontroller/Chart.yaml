apiVersion: v2
name: ipcontroller
description: Detects a site's public addresses, and stores them in a ConfigMap for the spokedns webhook.
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.29.0-0"
keywords: [dns, wan-ip, dynamic-dns]
home: https://github.com/spokedns/spokedns
sources: [https://github.com/spokedns/spokedns]
