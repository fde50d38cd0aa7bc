# What the chart ipcontroller renders for values.yaml.
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: spokedns-ipcontroller
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-ipcontroller
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: spokedns-ipcontroller
      app.kubernetes.io/instance: spokedns
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - {port: 8080, protocol: TCP}
      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: spokedns-ipcontroller
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-ipcontroller
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: spokedns-ipcontroller
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-ipcontroller
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
rules:
  - {apiGroups: [""], resources: [configmaps], verbs: [create]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [spokedns-wan-ip], verbs: [get, list, watch, update]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [spokedns-ipcontroller], verbs: [get, update]}
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: spokedns-ipcontroller
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-ipcontroller
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: spokedns-ipcontroller}
subjects:
  - {kind: ServiceAccount, name: spokedns-ipcontroller, namespace: dns}
---
apiVersion: v1
kind: Service
metadata:
  name: spokedns-ipcontroller
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-ipcontroller
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: spokedns-ipcontroller
    app.kubernetes.io/instance: spokedns
  ports:
    - {name: http, port: 8080, targetPort: http, protocol: TCP}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: spokedns-ipcontroller
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-ipcontroller
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: spokedns-ipcontroller
      app.kubernetes.io/instance: spokedns
  template:
    metadata:
      labels:
        app.kubernetes.io/name: spokedns-ipcontroller
        app.kubernetes.io/instance: spokedns
        app.kubernetes.io/version: "0.10.0"
        app.kubernetes.io/part-of: spokedns
        istio.io/dataplane-mode: none
        sidecar.istio.io/inject: "false"
    spec:
      serviceAccountName: spokedns-ipcontroller
      enableServiceLinks: false
      securityContext:
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: ipcontroller
          image: spokedns/ipcontroller:0.10.0
          imagePullPolicy: IfNotPresent
          args:
            - --config-map=spokedns-wan-ip
            - --lease=spokedns-ipcontroller
            - --ipv4-mode=echo
            - --ipv6-mode=off
            - --need=3
            - --log-level=info
            - --log-format=text
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
          ports:
            - {name: http, containerPort: 8080, protocol: TCP}
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: spokedns-ipcontroller
                    app.kubernetes.io/instance: spokedns
