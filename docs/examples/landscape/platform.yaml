# The rights of corednsconfig in the platform, beside those that "corednsconfig rights --namespace=dns" prints. The
# chart creates them itself. Leave out what is for Cluster API and openMCP where there is neither.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: spokedns-corednsconfig-platform}
rules:
  - {apiGroups: [dns.spokedns.io], resources: [dnsforwardings], verbs: [get, list, watch, patch]}
  - {apiGroups: [dns.spokedns.io], resources: [dnsforwardings/status], verbs: [patch]}
  - {apiGroups: [""], resources: [namespaces], resourceNames: [kube-system], verbs: [get]}   # which platform this is
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
  # Cluster API and openMCP
  - {apiGroups: [cluster.x-k8s.io], resources: [clusters], verbs: [get, list, patch]}
  - {apiGroups: [clusters.openmcp.cloud], resources: [clusters], verbs: [get, list, patch]}
  - {apiGroups: [clusters.openmcp.cloud], resources: [accessrequests], verbs: [get, create, patch, delete]}
  - {apiGroups: [""], resources: [secrets], verbs: [get]}   # better by Roles, in the namespaces of the Clusters
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: spokedns-corednsconfig-platform}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: spokedns-corednsconfig-platform}
subjects: [{kind: ServiceAccount, namespace: dns, name: spokedns-corednsconfig}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: spokedns-corednsconfig-platform, namespace: dns}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [get, list]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
  # With --central-config
  - {apiGroups: [""], resources: [configmaps], verbs: [create]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [spokedns-corednsconfig-subdomains], verbs: [get, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: spokedns-corednsconfig-platform, namespace: dns}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: spokedns-corednsconfig-platform}
subjects: [{kind: ServiceAccount, namespace: dns, name: spokedns-corednsconfig}]
