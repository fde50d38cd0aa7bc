# Lets the webhook read the address that ipcontroller detects.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: spokedns-wan-ip-reader}
rules: [{apiGroups: [""], resources: [configmaps], resourceNames: [spokedns-wan-ip], verbs: [get, list, watch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: spokedns-wan-ip-reader}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: spokedns-wan-ip-reader}
subjects: [{kind: ServiceAccount, name: spokedns-webhook, namespace: dns}]
