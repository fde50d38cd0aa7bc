# What the chart webhook renders for ../values.yaml.
---
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: dnsnames.dns.spokedns.io
spec:
  group: dns.spokedns.io
  names:
    kind: DNSName
    listKind: DNSNameList
    plural: dnsnames
    shortNames:
    - dnsn
    singular: dnsname
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.host
      name: Host
      type: string
    - jsonPath: .spec.object
      name: Object
      type: string
    - jsonPath: .status.stateText
      name: State
      type: string
    - jsonPath: .status.answers
      name: Answers
      type: string
    - jsonPath: .status.since
      name: Age
      type: date
    - jsonPath: .metadata.labels.dns\.spokedns\.io/release
      name: Release
      priority: 1
      type: string
    - jsonPath: .status.why
      name: Reason
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: DNSName shows the state of a host name that an object in its
          namespace requests. The webhook writes it, and undoes all edits.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: Spec says which name is meant.
            properties:
              host:
                description: Host is the host name. It is missing if the object is
                  meant to request a name, and has none.
                type: string
              object:
                description: Object requests the name, such as ingress/shop.
                type: string
            required:
            - object
            type: object
          status:
            description: Status is the last state that the webhook has known.
            properties:
              answers:
                description: Answers is a summary of the records in all views.
                type: string
              conditions:
                description: Conditions has Ready, which is true while each view that
                  is meant to have the name publishes it.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              former:
                description: Former is true if the name was published for the object,
                  which is gone or no longer requests it.
                type: boolean
              objectGeneration:
                description: ObjectGeneration is its metadata.generation. A Service
                  has none.
                format: int64
                type: integer
              objectNames:
                description: ObjectNames is the number of DNSNames that this version
                  of the object has.
                format: int32
                type: integer
              objectUID:
                description: ObjectUID is the metadata.uid of the object for which
                  the state is known.
                type: string
              objectVersion:
                description: ObjectVersion is its metadata.resourceVersion.
                type: string
              problem:
                description: Problem is true if somebody must act.
                type: boolean
              reason:
                description: Reason is that of the object's most important Event,
                  such as NameRefused.
                type: string
              since:
                description: Since is when the name has got its state or its records.
                  If that is unknown, it is when the webhook has first written them.
                format: date-time
                type: string
              state:
                description: State is the most urgent state of the views, as in the
                  JSON of spokedns list.
                type: string
              stateText:
                description: StateText is the state in the words of Events.
                type: string
              views:
                description: Views are those that have a zone for the name.
                items:
                  description: View is the state of a name in one view.
                  properties:
                    records:
                      description: Records are the answer, if they were published
                        for this namespace.
                      items:
                        description: Record has the records of one type.
                        properties:
                          setID:
                            description: SetID distinguishes the records of a routing
                              policy.
                            type: string
                          ttl:
                            description: TTL is in seconds.
                            format: int64
                            type: integer
                          type:
                            description: Type is the type of the records, such as
                              A.
                            type: string
                          values:
                            description: Values are the addresses, or the other data.
                            items:
                              type: string
                            type: array
                        required:
                        - ttl
                        - type
                        type: object
                      type: array
                    state:
                      description: State is the state in this view.
                      type: string
                    view:
                      description: View is the name of the view.
                      type: string
                    why:
                      description: Why is the reason if the view does not publish
                        the name.
                      type: string
                    wildcard:
                      description: Wildcard answers instead, if the name has no records.
                      properties:
                        host:
                          description: Host is the name of the wildcard.
                          type: string
                        records:
                          description: Records are its answer.
                          items:
                            description: Record has the records of one type.
                            properties:
                              setID:
                                description: SetID distinguishes the records of a
                                  routing policy.
                                type: string
                              ttl:
                                description: TTL is in seconds.
                                format: int64
                                type: integer
                              type:
                                description: Type is the type of the records, such
                                  as A.
                                type: string
                              values:
                                description: Values are the addresses, or the other
                                  data.
                                items:
                                  type: string
                                type: array
                            required:
                            - ttl
                            - type
                            type: object
                          type: array
                      required:
                      - host
                      type: object
                    zone:
                      description: Zone has the name in this view.
                      type: string
                  required:
                  - state
                  - view
                  - zone
                  type: object
                type: array
              why:
                description: Why explains a name that is not published in each view,
                  or is doubtful.
                type: string
            required:
            - since
            - state
            - stateText
            type: object
        required:
        - spec
        type: object
    selectableFields:
    - jsonPath: .spec.host
    - jsonPath: .spec.object
    - jsonPath: .status.objectUID
    - jsonPath: .status.objectGeneration
    served: true
    storage: true
    subresources: {}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: spokedns-webhook
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: spokedns-webhook
      app.kubernetes.io/instance: spokedns
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - {port: 8080, protocol: TCP}
        - {port: 7979, protocol: TCP}
      from:
        - namespaceSelector: {}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: spokedns-webhook
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: spokedns-webhook
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
data:
  config.yaml: |
    externalDNS:
      registry: txt
      txtOwnerID: spoke-1
      txtPrefix: _owner-%{record_type}.
      txtWildcardReplacement: any
    externalDNSFilters:
      annotationPrefixes:
      - external-dns.alpha.kubernetes.io/
      sources:
      - ingress
      - service
    kubernetes:
      kinds:
      - ingress
      - service
    views:
    - backend:
        rfc2136:
          servers:
          - 192.0.2.53:53
          tsig:
            name: externaldns
            secretFile: /etc/tsig/secret
      customIP: 203.0.113.10
      excludeIngressClasses:
      - nginx-internal
      name: default
      publish:
      - ingressClasses:
        - public
      - gateways:
        - network/external
      - kinds:
        - service
        - crd
        labels:
          dns: public
      ttl: 5m
      zones:
      - example.org
    # checksum/startup: a76c621a47863230
---
# This role also owns the DNSNames, so Kubernetes deletes them with it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dns:spokedns-webhook:dnsnames
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
rules:
  - {apiGroups: [dns.spokedns.io], resources: [dnsnames], verbs: [list, watch, create, patch, delete]}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], resourceNames: ["dns:spokedns-webhook:dnsnames"], verbs: [get]}
---
# Whoever has the role view, edit or admin in a namespace can read its DNSNames.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dns:spokedns-webhook:dnsnames-view
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - {apiGroups: [dns.spokedns.io], resources: [dnsnames], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dns:spokedns-webhook
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
rules:
  - {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [get, list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingressclasses], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [services], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
  # The identity of the cluster, for heartbeats.
  - {apiGroups: [""], resources: [namespaces], resourceNames: [kube-system], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dns:spokedns-webhook:external-dns
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
rules:
  - {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [services], verbs: [get, list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dns:spokedns-webhook:dnsnames
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "dns:spokedns-webhook:dnsnames"}
subjects:
  - {kind: ServiceAccount, name: spokedns-webhook, namespace: dns}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dns:spokedns-webhook
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "dns:spokedns-webhook"}
subjects:
  - {kind: ServiceAccount, name: spokedns-webhook, namespace: dns}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dns:spokedns-webhook:external-dns
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "dns:spokedns-webhook:external-dns"}
subjects:
  - {kind: ServiceAccount, name: spokedns-webhook, namespace: dns}
---
# The Lease of the leader, which also stores blocked deletions across restarts, and the owners of records in services without TXT records.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: spokedns-webhook-lease
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [spokedns-webhook], verbs: [get, update]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [spokedns-webhook-owners], verbs: [get, create, patch]}
---
# Events on its own pod, and the flags of the external-dns in it. The name of the pod is not known in advance.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: spokedns-webhook-events
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
rules:
  - {apiGroups: [""], resources: [events], verbs: [create]}
  - {apiGroups: [""], resources: [pods], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: spokedns-webhook-lease
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: spokedns-webhook-lease}
subjects:
  - {kind: ServiceAccount, name: spokedns-webhook, namespace: dns}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: spokedns-webhook-events
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: spokedns-webhook-events}
subjects:
  - {kind: ServiceAccount, name: spokedns-webhook, namespace: dns}
---
# Only for metrics. targetPort is a number, because older versions of Kubernetes do not find a sidecar's ports by name.
apiVersion: v1
kind: Service
metadata:
  name: spokedns-webhook
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
  ports:
    - {name: webhook, port: 8080, targetPort: 8080, protocol: TCP}
    - {name: external-dns, port: 7979, targetPort: 7979, protocol: TCP}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: spokedns-webhook
  namespace: dns
  labels:
    app.kubernetes.io/name: spokedns-webhook
    app.kubernetes.io/instance: spokedns
    app.kubernetes.io/version: "0.10.0"
    app.kubernetes.io/part-of: spokedns
  annotations:
    dns.spokedns.io/only-prefix: "external-dns.alpha.kubernetes.io/"
spec:
  replicas: 1
  # The defaults, set explicitly so that a later upgrade to Recreate removes them.
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  selector:
    matchLabels:
      app.kubernetes.io/name: spokedns-webhook
      app.kubernetes.io/instance: spokedns
  template:
    metadata:
      labels:
        app.kubernetes.io/name: spokedns-webhook
        app.kubernetes.io/instance: spokedns
        app.kubernetes.io/version: "0.10.0"
        app.kubernetes.io/part-of: spokedns
        istio.io/dataplane-mode: none
        sidecar.istio.io/inject: "false"
      annotations:
        kubectl.kubernetes.io/default-container: webhook
        checksum/startup: "a76c621a47863230"
    spec:
      serviceAccountName: spokedns-webhook
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        # A sidecar: it starts before external-dns, and stops after it.
        - name: webhook
          restartPolicy: Always
          image: spokedns/webhook:0.10.0
          imagePullPolicy: IfNotPresent
          args:
            - --config=/etc/spokedns/config.yaml
            - --lease=spokedns-webhook
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_UID
              valueFrom: {fieldRef: {fieldPath: metadata.uid}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - {name: TAG_OF_EXTERNAL_DNS, value: "v0.24.0"} # for plan and takeover
            - {name: FLAGS_OF_EXTERNAL_DNS, value: "[\"--policy=sync\",\"--managed-record-types=A\",\"--managed-record-types=AAAA\",\"--managed-record-types=CNAME\"]"}
            - {name: STARTUP_CHECKSUM, value: "a76c621a47863230"}
            - {name: STATE_LEASE, value: "spokedns-webhook"}
            - {name: STANDBY_WAIT, value: 24h}
            - {name: IDLE_WAIT, value: 5m}
            - {name: SINGLE_REPLICA, value: "true"}
          ports:
            - {name: webhook, containerPort: 8080, protocol: TCP}
          # Not /readyz, which waits until the cluster's objects are read: a restart would only delay this.
          startupProbe:
            httpGet: {path: /healthz, port: 8080}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: 8080}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: "/readyz", port: 8080}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 160Mi
          volumeMounts:
            # The directory, because files mounted with subPath are never updated.
            - {name: config, mountPath: /etc/spokedns, readOnly: true}
            - {name: secret-0, mountPath: /etc/tsig, readOnly: true}
      containers:
        - name: external-dns
          image: registry.k8s.io/external-dns/external-dns:v0.24.0
          imagePullPolicy: IfNotPresent
          args:
            - --provider=webhook
            - --webhook-provider-url=http://127.0.0.1:8888/labels
            - --webhook-provider-read-timeout=25h
            - --metrics-address=:7979
            - --source=ingress
            - --source=service
            - --policy=sync
            - --interval=900ms
            - --registry=txt
            - "--txt-owner-id=spoke-1"
            - "--txt-prefix=_owner-%{record_type}."
            - "--txt-wildcard-replacement=any"
            - --managed-record-types=A
            - --managed-record-types=AAAA
            - --managed-record-types=CNAME
            - "--annotation-prefix=external-dns.alpha.kubernetes.io/"
            - --log-level=info
            - --log-format=text
          env:
            # A variable, because releases before v0.23 have no limit, and no flag for it.
            - {name: EXTERNAL_DNS_WEBHOOK_PROVIDER_MAX_BODY_SIZE, value: "0"}
            - name: NO_PROXY
              value: $(KUBERNETES_SERVICE_HOST),kubernetes.default,.svc,.cluster.local,169.254.0.0/16,fd00:ec2::/32,metadata.google.internal
          ports:
            - {name: external-dns, containerPort: 7979, protocol: TCP}
          # Succeeds when external-dns has read all its sources and requested the records. Until then, the old pod is kept.
          startupProbe:
            httpGet: {path: "/readyz?require=external-dns", port: 8080}
            periodSeconds: 1
            failureThreshold: 600
          livenessProbe:
            httpGet: {path: /healthz, port: 7979}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /healthz, port: 7979}
            periodSeconds: 10
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            limits:
              memory: 1536Mi
            requests:
              cpu: 20m
              memory: 192Mi
      volumes:
        - name: config
          configMap:
            name: spokedns-webhook
        - name: secret-0
          secret:
            secretName: tsig
            defaultMode: 0440
