# NodeLocal DNSCache from a Helm chart whose release gives the ConfigMap a name that no role can list in advance.
---
apiVersion: v1
kind: Pod
metadata:
  name: edge-node-local-dns-aaaaa
  namespace: kube-system
  labels: {app.kubernetes.io/name: node-local-dns, app.kubernetes.io/instance: edge, app.kubernetes.io/managed-by: Helm}
spec:
  hostNetwork: true
  containers:
  - name: node-cache
    image: registry.k8s.io/dns/k8s-dns-node-cache:1.26.4
    args: [-localip, 169.254.20.25, -conf, /etc/Corefile]
    volumeMounts:
    - {name: base, mountPath: /etc/coredns}
    - {name: stubs, mountPath: /etc/kube-dns}
  volumes:
  - name: base
    configMap: {name: edge-node-local-dns, items: [{key: Corefile, path: Corefile.base}]}
  - name: stubs
    configMap: {name: edge-node-local-dns, optional: true}
status:
  phase: Running
  podIP: 10.30.0.2
  podIPs: [{ip: 10.30.0.2}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: edge-node-local-dns
  namespace: kube-system
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: edge, meta.helm.sh/release-namespace: kube-system}
data:
  Corefile: |
    cluster.local:53 {
        reload
        bind 0.0.0.0
        forward . __PILLAR__CLUSTER__DNS__
        prometheus :9253
    }
    .:53 {
        reload
        bind 0.0.0.0
        forward . __PILLAR__UPSTREAM__SERVERS__
        prometheus :9253
    }
