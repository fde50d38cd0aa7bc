# The settings that need a new pod. "make generate" writes this file from internal/startup.
- path: server
- path: kubernetes
- path: log.format
- path: externalDNSFilters.sources
- onlyUse: true
  path: names.allow[].namespaceLabels
- onlyUse: true
  path: views[].rules[].evenWithoutAddress
- path: views[].name
- path: views[].zones
- onlyUse: true
  path: views[].zonesFrom
- onlyUse: true
  path: views[].domainFilter
- path: externalDNS
- path: views[].backend.azuredns
- path: views[].backend.clouddns
- path: views[].backend.route53
- path: views[].backend.chain
