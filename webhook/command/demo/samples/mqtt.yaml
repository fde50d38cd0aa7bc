# A Service has no ingress class and no Gateway, so a label makes it public.
apiVersion: v1
kind: Service
metadata:
  name: mqtt
  namespace: default
  labels: {dns: public}
  annotations: {external-dns.alpha.kubernetes.io/hostname: mqtt.example.org}
spec:
  type: LoadBalancer
  ports: [{name: mqtts, port: 8883}]
status: {loadBalancer: {ingress: [{ip: 10.20.0.30, ipMode: VIP}, {ip: "fd00:20::30", ipMode: VIP}]}}
