# CoreDNS from its own Helm chart, for example on k3s with --disable=coredns.
---
apiVersion: v1
kind: Service
metadata:
  name: coredns
  namespace: kube-system
  labels: {k8s-app: kube-dns}
spec:
  clusterIP: 10.43.0.10
  clusterIPs: [10.43.0.10]
  ports:
  - {name: udp-53, port: 53, protocol: UDP, targetPort: 53}
  - {name: tcp-53, port: 53, protocol: TCP, targetPort: 53}
  selector: {app.kubernetes.io/name: coredns}
---
apiVersion: v1
kind: Pod
metadata:
  name: coredns-7c65d6cfc9-aaaaa
  namespace: kube-system
  labels: {app.kubernetes.io/name: coredns}
spec:
  serviceAccountName: coredns
  containers:
  - name: coredns
    image: coredns/coredns:1.12.3
    args: [-conf, /etc/coredns/Corefile]
    volumeMounts:
    - {name: config-volume, mountPath: /etc/coredns}
  volumes:
  - name: config-volume
    configMap: {name: coredns, items: [{key: Corefile, path: Corefile}]}
status:
  phase: Running
  podIP: 10.244.0.2
  podIPs: [{ip: 10.244.0.2}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: coredns
  namespace: kube-system
  resourceVersion: "4711"
  labels: {app.kubernetes.io/managed-by: Helm}
  annotations: {meta.helm.sh/release-name: coredns, meta.helm.sh/release-namespace: kube-system}
data:
  Corefile: |
    .:53 {
        errors
        health
        ready
        kubernetes cluster.local in-addr.arpa ip6.arpa {
            pods insecure
            fallthrough in-addr.arpa ip6.arpa
        }
        prometheus 0.0.0.0:9153
        forward . /etc/resolv.conf
        cache 30
        reload
    }
