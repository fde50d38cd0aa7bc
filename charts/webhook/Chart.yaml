apiVersion: v2
name: webhook
description: external-dns with the spokedns webhook, which publishes each name with the address that each audience can reach.
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.29.0-0"
keywords: [dns, external-dns, hub-and-spoke, split-horizon]
home: https://github.com/spokedns/spokedns
sources: [https://github.com/spokedns/spokedns]
