# The users' own Helm chart has created coredns-custom, for k3s.
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: coredns-custom
  namespace: kube-system
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: platform, meta.helm.sh/release-namespace: kube-system}
data:
  corp.server: |
    corp.example:53 {
        forward . 10.9.0.53
    }
