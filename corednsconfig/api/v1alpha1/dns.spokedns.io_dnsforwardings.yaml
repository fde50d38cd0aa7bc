---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: dnsforwardings.dns.spokedns.io
spec:
  group: dns.spokedns.io
  names:
    categories:
    - spokedns
    kind: DNSForwarding
    listKind: DNSForwardingList
    plural: dnsforwardings
    shortNames:
    - dnsfwd
    singular: dnsforwarding
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.mode
      name: Mode
      type: string
    - jsonPath: .status.zones
      name: Zones
      type: string
    - description: Clusters that resolve the zones, of those selected
      jsonPath: .status.ready
      name: Ready
      type: string
    - description: Clusters in which something is to be looked at
      jsonPath: .status.summary.failed
      name: Failed
      type: integer
    - jsonPath: .status.stage
      name: Stage
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: DNSForwarding makes the cluster DNS of the selected clusters
          forward zones to the central DNS of a landscape.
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
            description: DNSForwardingSpec is the desired state.
            properties:
              baseDomain:
                description: |-
                  BaseDomain is set as an annotation on each Cluster object once its cluster resolves the zones. It may contain the
                  placeholders <cluster.name> and <cluster.namespace>. Defaults to the first zone.
                maxLength: 253
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''": must be a domain name in
                    lower case, optionally with <cluster.name> and <cluster.namespace>'''
                  rule: self.matches('^([-a-z0-9.]|<cluster[.]name>|<cluster[.]namespace>)+$')
              clusterSelector:
                description: ClusterSelector selects clusters by labels and source.
                  Defaults to all clusters.
                properties:
                  matchExpressions:
                    description: matchExpressions is a list of label selector requirements.
                      The requirements are ANDed.
                    items:
                      description: |-
                        A label selector requirement is a selector that contains values, a key, and an operator that
                        relates the key and values.
                      properties:
                        key:
                          description: key is the label key that the selector applies
                            to.
                          type: string
                        operator:
                          description: |-
                            operator represents a key's relationship to a set of values.
                            Valid operators are In, NotIn, Exists and DoesNotExist.
                          type: string
                        values:
                          description: |-
                            values is an array of string values. If the operator is In or NotIn,
                            the values array must be non-empty. If the operator is Exists or DoesNotExist,
                            the values array must be empty. This array is replaced during a strategic
                            merge patch.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - key
                      - operator
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      type: string
                    description: |-
                      matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                      map is equivalent to an element of matchExpressions, whose key field is "key", the
                      operator is "In", and the values array contains only "value". The requirements are ANDed.
                    type: object
                  sources:
                    description: Sources selects clusters by how they are discovered.
                      Defaults to all sources.
                    items:
                      description: Source is how a cluster is discovered.
                      enum:
                      - Local
                      - Kubeconfig
                      - ClusterAPI
                      - OpenMCP
                      type: string
                    maxItems: 8
                    type: array
                    x-kubernetes-list-type: set
                type: object
                x-kubernetes-map-type: atomic
              externalDNS:
                description: ExternalDNS installs external-dns in clusters. Omit it
                  if you install external-dns yourself, for example with GitOps.
                properties:
                  drainTimeout:
                    default: 10m
                    description: |-
                      DrainTimeout is how long a removal waits for external-dns to withdraw its records. It is then uninstalled even if records
                      remain.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''": must be a time from
                        0s to 24h, for example 10m'''
                      rule: duration(self) >= duration('0s') && duration(self) <=
                        duration('24h')
                  environment:
                    description: Environment replaces the placeholder <environment>
                      in values.
                    maxLength: 63
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''": must be lower-case letters,
                        digits and hyphens, for example live, because it can become
                        part of a name'''
                      rule: self.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$')
                  installs:
                    description: |-
                      Installs are evaluated in order, and each cluster gets the first that selects it. If no entry selects a cluster, external-dns
                      withdraws its records and is uninstalled. To match either of two label keys, use two entries with the same values.
                    items:
                      description: Install configures external-dns for a set of clusters.
                      properties:
                        clusterSelector:
                          description: ClusterSelector selects among the DNSForwarding's
                            clusters by labels and source. Defaults to all of them.
                          properties:
                            matchExpressions:
                              description: matchExpressions is a list of label selector
                                requirements. The requirements are ANDed.
                              items:
                                description: |-
                                  A label selector requirement is a selector that contains values, a key, and an operator that
                                  relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector
                                      applies to.
                                    type: string
                                  operator:
                                    description: |-
                                      operator represents a key's relationship to a set of values.
                                      Valid operators are In, NotIn, Exists and DoesNotExist.
                                    type: string
                                  values:
                                    description: |-
                                      values is an array of string values. If the operator is In or NotIn,
                                      the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                      the values array must be empty. This array is replaced during a strategic
                                      merge patch.
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                              x-kubernetes-list-type: atomic
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: |-
                                matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                map is equivalent to an element of matchExpressions, whose key field is "key", the
                                operator is "In", and the values array contains only "value". The requirements are ANDed.
                              type: object
                            sources:
                              description: Sources selects clusters by how they are
                                discovered. Defaults to all sources.
                              items:
                                description: Source is how a cluster is discovered.
                                enum:
                                - Local
                                - Kubeconfig
                                - ClusterAPI
                                - OpenMCP
                                type: string
                              maxItems: 8
                              type: array
                              x-kubernetes-list-type: set
                          type: object
                          x-kubernetes-map-type: atomic
                        join:
                          description: |-
                            Join gives each cluster a subdomain in the central DNS, and the Secret etcd-client with a certificate that can write only
                            that. The subdomain is the cluster's label dns.spokedns.io/subdomain, otherwise its name, and replaces <cluster.name>. Sources
                            whose API a cluster lacks are omitted until it has that API.
                          type: boolean
                        namespace:
                          default: external-dns
                          description: Namespace is the release's namespace. A missing
                            namespace is created, and is deleted after uninstalling
                            if it is empty.
                          maxLength: 63
                          type: string
                          x-kubernetes-validations:
                          - messageExpression: '''"'' + self + ''": must be the name
                              of a namespace, for example external-dns'''
                            rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                          - messageExpression: '''"'' + self + ''": must be a separate
                              namespace, for example external-dns, because corednsconfig
                              reads the Secrets in it'''
                            rule: '!(self in [''default'', ''kube-system'', ''kube-public'',
                              ''kube-node-lease''])'
                        releaseName:
                          default: external-dns
                          description: ReleaseName is the Helm release name.
                          maxLength: 42
                          type: string
                          x-kubernetes-validations:
                          - messageExpression: '''"'' + self + ''": must be lower-case
                              letters, digits and hyphens, for example external-dns'''
                            rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                        secrets:
                          description: |-
                            Secrets are copied from the namespace of the kubeconfigs into the release's namespace, and kept up to date. List every Secret that
                            the values reference, including pull secrets.
                          items:
                            description: SecretCopy is a Secret that is copied into
                              a cluster.
                            properties:
                              source:
                                description: Source is the Secret's name in the namespace
                                  of the kubeconfigs, which by default is that of
                                  corednsconfig.
                                maxLength: 253
                                minLength: 1
                                type: string
                              target:
                                description: Target is the name of the copy.
                                maxLength: 253
                                type: string
                                x-kubernetes-validations:
                                - messageExpression: '''"'' + self + ''": must be
                                    the name of a Secret, which does not start with
                                    sh.helm, for example etcd-credentials'''
                                  rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                    && !self.startsWith('sh.helm.')
                            required:
                            - source
                            - target
                            type: object
                          maxItems: 16
                          type: array
                          x-kubernetes-list-map-keys:
                          - target
                          x-kubernetes-list-type: map
                        values:
                          description: |-
                            Values are the chart values. Strings may contain the placeholders <cluster.name>, <cluster.namespace>, <environment>,
                            <provider.name> (the DNSForwarding's name) and <provider.namespace> (corednsconfig's namespace).
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                      type: object
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                required:
                - installs
                type: object
              mode:
                default: Plan
                description: Mode is Plan, which only shows the changes, or Apply,
                  which makes them.
                enum:
                - Plan
                - Apply
                type: string
              orphanAfter:
                default: 1h
                description: OrphanAfter is how long a removal waits for an unreachable
                  cluster before leaving it unchanged.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''": must be a time from 0s to
                    168h, for example 1h'''
                  rule: duration(self) >= duration('0s') && duration(self) <= duration('168h')
              probes:
                description: |-
                  Probes are existing names in the zones. A cluster is ready only if it resolves them; an empty answer is sufficient. For a
                  zone without a probe, its own name is queried.
                items:
                  description: Domain is a domain name.
                  maxLength: 253
                  minLength: 1
                  type: string
                  x-kubernetes-validations:
                  - messageExpression: '''"'' + self + ''": must be a domain name
                      in lower case without a dot at the end, for example openmcp.cluster'''
                    rule: self.matches('^[a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?([.][a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?)*$')
                maxItems: 8
                type: array
                x-kubernetes-list-type: set
              rollout:
                default: {}
                description: Rollout defines the stages in which clusters are updated.
                properties:
                  canary:
                    default: 1
                    description: Canary is the number of clusters in the first stage.
                    format: int32
                    maximum: 1000
                    minimum: 1
                    type: integer
                  loadGate:
                    default: Auto
                    description: |-
                      LoadGate tests a new configuration in a pod before writing it. If the test cannot run, Auto continues and Require leaves the
                      cluster unchanged. Off disables the test.
                    enum:
                    - Auto
                    - Require
                    - "Off"
                    type: string
                  percent:
                    default: 10
                    description: Percent is the percentage of selected clusters in
                      the second stage, which has at least one cluster.
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                type: object
              rules:
                description: Rules map zones to upstreams. A zone may appear in only
                  one rule. If zones are nested, the longest match wins.
                items:
                  description: Rule is a set of zones with the servers that answer
                    for them.
                  properties:
                    log:
                      description: Log enables query logging for these zones. It only
                        affects clusters in which corednsconfig writes CoreDNS server
                        blocks.
                      type: boolean
                    upstreams:
                      description: |-
                        Upstreams are the addresses of the central DNS, queried in order: "10.0.0.53", "10.0.0.53:5353" or "[2001:db8::53]:5353".
                        They must be stable, and reachable from the pods of every selected cluster.
                      items:
                        description: Upstream is the address of a DNS server, with
                          or without a port.
                        maxLength: 64
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''": must be the IP address
                            of a DNS server, with or without a port: 10.0.0.53, 10.0.0.53:5353
                            or [2001:db8::53]:5353'''
                          rule: isIP(self) || (self.matches('^[0-9.]+:[1-9][0-9]{0,4}$')
                            && isIP(self.split(':')[0]) && int(self.split(':')[1])
                            <= 65535) || (self.matches('^[[][0-9a-f:]+[]]:[1-9][0-9]{0,4}$')
                            && isIP(self.split(']')[0].substring(1)) && int(self.split(']:')[1])
                            <= 65535)
                        - messageExpression: '''"'' + self + ''" means a server on
                            the same host, or no single one: must be an address that
                            every selected cluster reaches'''
                          rule: '!self.matches(''^(127[.]|0[.]|169[.]254[.]|22[4-9][.]|23[0-9][.]|24[0-9][.]|25[0-5][.]|[[]?::1?$|[[]::1?[]]|[[]?fe80:|[[]?ff)'')'
                      maxItems: 15
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                      x-kubernetes-validations:
                      - message: must have every upstream once; without a port, it
                          is port 53
                        rule: self.all(u, !((u + ':53') in self) && !(('[' + u + ']:53')
                          in self))
                    zones:
                      description: Zones are the domains to forward, such as a landscape's
                        base domain.
                      items:
                        description: Zone is a domain that is forwarded, including
                          its subdomains.
                        maxLength: 253
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''": must be a domain
                            name in lower case without a dot at the end, for example
                            openmcp.cluster'''
                          rule: self.matches('^[a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?([.][a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?)*$')
                        - message: 'cluster DNS sends all other names to the DNS servers
                            of its nodes: to use your own, set them for the nodes''
                            network, or in their resolv.conf'
                          rule: self != '.'
                        - messageExpression: '''"'' + self + ''" overlaps cluster.local,
                            the domain of a cluster\''s own names: must be a domain
                            of the landscape\''s, for example openmcp.cluster'''
                          rule: self != 'local' && self != 'cluster.local' && !self.endsWith('.cluster.local')
                        - messageExpression: '''"'' + self + ''" holds the reverse
                            names of a cluster\''s own Services: must be the zone
                            of a network, for example 18.172.in-addr.arpa'''
                          rule: '!(self in [''arpa'', ''in-addr.arpa'', ''ip6.arpa''])'
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                  required:
                  - upstreams
                  - zones
                  type: object
                maxItems: 8
                minItems: 1
                type: array
                x-kubernetes-validations:
                - messageExpression: '''zone "'' + self.map(r, r.zones.filter(z, self.filter(o,
                    z in o.zones).size() != 1)).filter(l, l.size() > 0)[0][0] + ''"
                    stands in more than one rule: must be in one rule, with all of
                    its upstreams'''
                  rule: self.all(r, r.zones.all(z, self.filter(o, z in o.zones).size()
                    == 1))
            required:
            - rules
            type: object
            x-kubernetes-validations:
            - fieldPath: .probes
              messageExpression: '''"'' + self.probes.filter(p, !self.rules.exists(r,
                r.zones.exists(z, p == z || p.endsWith(''.'' + z))))[0] + ''": must
                be a name in one of the zones under rules'''
              rule: '!has(self.probes) || self.probes.all(p, self.rules.exists(r,
                r.zones.exists(z, p == z || p.endsWith(''.'' + z))))'
          status:
            default:
              observedGeneration: 0
            description: Status is the observed state. Its observedGeneration defaults
              to 0, so that a new object does not appear to be reconciled.
            properties:
              clusters:
                description: Clusters lists the selected clusters, and those that
                  still need to be cleaned up.
                items:
                  description: ClusterStatus describes one cluster.
                  properties:
                    absence:
                      description: 'Absence is set while the cluster is no longer
                        listed: Unconfirmed, or Confirmed once it is known to be gone.'
                      type: string
                    baseline:
                      description: |-
                        Baseline is how the cluster worked before the newest revision, until it resolves the zones with that revision. With Failing, the
                        cluster is no canary. With Ready, its failure makes the condition Ready false.
                      type: string
                    conditions:
                      description: |-
                        Conditions are Reachable, Detected, Supported, Validated, Applied, Loaded, Resolving, Conflict and Degraded. Orphaned is
                        added if cleanup failed, Warning if there are warnings, and Kept or UnknownZones if a removal is withheld.
                      items:
                        description: Condition contains details for one aspect of
                          the current state of this API Resource.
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
                            description: status of the condition, one of True, False,
                              Unknown.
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
                    dialect:
                      description: 'Dialect is how the cluster''s DNS is configured:
                        corefile, custom-configmap, openshift, …'
                      type: string
                    diff:
                      description: Diff shows the planned changes in mode Plan. Long
                        diffs are truncated; "corednsconfig plan" prints them in full.
                      type: string
                    externalDNS:
                      description: ExternalDNS describes the cluster's existing or
                        pending external-dns release.
                      properties:
                        baseline:
                          description: Baseline is New until the release runs for
                            the first time, and Failing if it failed before the last
                            change and has not run since.
                          type: string
                        digest:
                          description: Digest identifies the chart, values and other
                            settings last assigned to the cluster. It is empty during
                            removal.
                          type: string
                        namespace:
                          description: Namespace and Release identify the Helm release.
                          type: string
                        namespaceReady:
                          description: NamespaceReady is true once the namespace exists,
                            so that permissions in it can be requested.
                          type: boolean
                        release:
                          type: string
                      required:
                      - namespace
                      - release
                      type: object
                    hash:
                      description: Hash is the configuration hash that CoreDNS reports.
                      type: string
                    installDiff:
                      description: InstallDiff shows the planned changes to external-dns
                        in mode Plan.
                      type: string
                    keptFor:
                      description: KeptFor are the parts of a selector that match
                        no cluster, and have caused the condition Kept.
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                    leavingSince:
                      description: LeavingSince is when the cluster was deselected
                        or the DNSForwarding was deleted, and later when the removal
                        reached it.
                      format: date-time
                      type: string
                    loadedReplicas:
                      format: int32
                      type: integer
                    movingRules:
                      description: MovingRules are earlier rules for zones that have
                        moved to another DNSForwarding. They stay until that has written
                        the zones.
                      items:
                        description: RevisionRule is a snapshot of a Rule.
                        properties:
                          log:
                            type: boolean
                          upstreams:
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                          zones:
                            description: Zones, Upstreams and Log are copies of the
                              fields of a rule in the spec.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - upstreams
                        - zones
                        type: object
                      type: array
                      x-kubernetes-list-type: atomic
                    name:
                      description: 'Name identifies the cluster: "local", or its lower-case
                        source, namespace and name, as in "kubeconfig/dns/spoke-1".'
                      type: string
                    probeMilliseconds:
                      description: ProbeMilliseconds is the latency of the last answered
                        probe query, rounded up.
                      format: int32
                      type: integer
                    replicas:
                      description: Replicas counts the DNS pods. LoadedReplicas counts
                        those running the desired configuration.
                      format: int32
                      type: integer
                    revision:
                      description: Revision is the revision last assigned to the cluster,
                        if any.
                      type: string
                    rolledBack:
                      description: RolledBack explains why Revision was rolled back.
                      type: string
                    state:
                      description: State summarizes the cluster's status.
                      type: string
                    unwritten:
                      description: Unwritten describes a revision that the rollout
                        has assigned to the cluster, until it is written.
                      properties:
                        failures:
                          description: Failures counts how often that has happened.
                          format: int32
                          type: integer
                        previous:
                          description: Previous is the revision to which the cluster
                            returns if it refuses this one, or is rolled back. It
                            is empty if there is none.
                          type: string
                        revision:
                          description: Revision is its name.
                          type: string
                      required:
                      - revision
                      type: object
                  required:
                  - name
                  - state
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              conditions:
                description: |-
                  Conditions are Accepted, Ready and Halted. ExternalDNS is added if spec.externalDNS is set, and Stalled if a user must
                  intervene.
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
              formerSelectors:
                description: FormerSelectors are the last selectors that were no mistake.
                  An edit is compared with them, also after a restart.
                properties:
                  clusterSelector:
                    description: ClusterSelector is a copy of spec.clusterSelector.
                    properties:
                      matchExpressions:
                        description: matchExpressions is a list of label selector
                          requirements. The requirements are ANDed.
                        items:
                          description: |-
                            A label selector requirement is a selector that contains values, a key, and an operator that
                            relates the key and values.
                          properties:
                            key:
                              description: key is the label key that the selector
                                applies to.
                              type: string
                            operator:
                              description: |-
                                operator represents a key's relationship to a set of values.
                                Valid operators are In, NotIn, Exists and DoesNotExist.
                              type: string
                            values:
                              description: |-
                                values is an array of string values. If the operator is In or NotIn,
                                the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                the values array must be empty. This array is replaced during a strategic
                                merge patch.
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                          required:
                          - key
                          - operator
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                      matchLabels:
                        additionalProperties:
                          type: string
                        description: |-
                          matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                          map is equivalent to an element of matchExpressions, whose key field is "key", the
                          operator is "In", and the values array contains only "value". The requirements are ANDed.
                        type: object
                      sources:
                        description: Sources selects clusters by how they are discovered.
                          Defaults to all sources.
                        items:
                          description: Source is how a cluster is discovered.
                          enum:
                          - Local
                          - Kubeconfig
                          - ClusterAPI
                          - OpenMCP
                          type: string
                        maxItems: 8
                        type: array
                        x-kubernetes-list-type: set
                    type: object
                    x-kubernetes-map-type: atomic
                  installs:
                    description: Installs has an entry for each one of spec.externalDNS.installs.
                    items:
                      description: InstallSelector is a snapshot of the selector in
                        an Install.
                      properties:
                        clusterSelector:
                          description: ClusterSelector is a copy of the field in the
                            spec.
                          properties:
                            matchExpressions:
                              description: matchExpressions is a list of label selector
                                requirements. The requirements are ANDed.
                              items:
                                description: |-
                                  A label selector requirement is a selector that contains values, a key, and an operator that
                                  relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector
                                      applies to.
                                    type: string
                                  operator:
                                    description: |-
                                      operator represents a key's relationship to a set of values.
                                      Valid operators are In, NotIn, Exists and DoesNotExist.
                                    type: string
                                  values:
                                    description: |-
                                      values is an array of string values. If the operator is In or NotIn,
                                      the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                      the values array must be empty. This array is replaced during a strategic
                                      merge patch.
                                    items:
                                      type: string
                                    type: array
                                    x-kubernetes-list-type: atomic
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                              x-kubernetes-list-type: atomic
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: |-
                                matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                map is equivalent to an element of matchExpressions, whose key field is "key", the
                                operator is "In", and the values array contains only "value". The requirements are ANDed.
                              type: object
                            sources:
                              description: Sources selects clusters by how they are
                                discovered. Defaults to all sources.
                              items:
                                description: Source is how a cluster is discovered.
                                enum:
                                - Local
                                - Kubeconfig
                                - ClusterAPI
                                - OpenMCP
                                type: string
                              maxItems: 8
                              type: array
                              x-kubernetes-list-type: set
                          type: object
                          x-kubernetes-map-type: atomic
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  this status describes.
                format: int64
                type: integer
              ready:
                description: Ready shows how many selected clusters are ready, such
                  as "3/5".
                type: string
              revision:
                description: Revision identifies the newest rules. Each new revision
                  starts a rollout.
                type: string
              revisions:
                description: Revisions are the newest rules and earlier ones that
                  clusters still use.
                items:
                  description: Revision is a current or earlier version of the rules.
                  properties:
                    attempt:
                      description: Attempt is the value of the annotation dns.spokedns.io/retry.
                      type: string
                    name:
                      description: Name is a digest of the other fields.
                      type: string
                    rules:
                      description: Rules are the forwarding rules of this revision.
                      items:
                        description: RevisionRule is a snapshot of a Rule.
                        properties:
                          log:
                            type: boolean
                          upstreams:
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                          zones:
                            description: Zones, Upstreams and Log are copies of the
                              fields of a rule in the spec.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - upstreams
                        - zones
                        type: object
                      type: array
                      x-kubernetes-list-type: atomic
                  required:
                  - name
                  - rules
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              stage:
                description: Stage is the rollout's current stage.
                type: string
              summary:
                description: Summary counts the clusters by their state.
                properties:
                  failed:
                    description: 'Failed counts the clusters that need attention:
                      refused, unsupported, unreachable, not resolving or rolled back.'
                    format: int32
                    type: integer
                  progressing:
                    description: Progressing counts the clusters that are pending
                      or being updated.
                    format: int32
                    type: integer
                  ready:
                    description: Ready counts the clusters that resolve the zones.
                    format: int32
                    type: integer
                  selected:
                    description: Selected is the number of selected clusters.
                    format: int32
                    type: integer
                required:
                - failed
                - progressing
                - ready
                - selected
                type: object
              zones:
                description: Zones lists the forwarded zones for display.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'metadata.name: must have at most 63 characters, because it becomes
            the value of a label'
          rule: size(self.metadata.name) <= 63
    served: true
    storage: true
    subresources:
      status: {}
