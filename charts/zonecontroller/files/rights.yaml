# What "zonecontroller rights" prints, by namespace.
cluster:
- apiGroups:
  - dns.spokedns.io
  resources:
  - dnszones
  - dnsservers
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - dns.spokedns.io
  resources:
  - dnsrecords
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - dns.spokedns.io
  resources:
  - dnszones/status
  - dnsservers/status
  - dnsrecords/status
  verbs:
  - patch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
keys:
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
own:
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - get
  - list
  - create
  - update
  - delete
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - get
  - create
  - update
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - create
  - patch
