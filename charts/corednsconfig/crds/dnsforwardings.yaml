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
            description: DNSForwardingSpec is what is wished.
            properties:
              baseDomain:
                description: |-
                  BaseDomain is the value of the annotation that Cluster objects get once their cluster resolves the zones. The
                  placeholders <cluster.name> and <cluster.namespace> stand for the Cluster's. Without it: the first zone.
                maxLength: 253
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''": must be a domain name in
                    lower case, optionally with <cluster.name> and <cluster.namespace>'''
                  rule: self.matches('^([-a-z0-9.]|<cluster[.]name>|<cluster[.]namespace>)+$')
              clusterSelector:
                description: ClusterSelector selects by labels and by source. Without
                  it all clusters are selected.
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
                    description: 'Sources are where the cluster comes from; none:
                      from anywhere.'
                    items:
                      description: Source is where a cluster is known from.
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
                description: ExternalDNS installs external-dns in clusters. Without
                  it nothing is installed, for those who do it by GitOps.
                properties:
                  drainTimeout:
                    default: 10m
                    description: |-
                      DrainTimeout is how long a removal waits for external-dns to withdraw its records. After that it is taken out
                      with what records there are.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''": must be a time from
                        0s to 24h, for example 10m'''
                      rule: duration(self) >= duration('0s') && duration(self) <=
                        duration('24h')
                  environment:
                    description: Environment stands for the placeholder <environment>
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
                      Installs are looked through in this order: the first that selects a cluster is installed there. A cluster that
                      none selects has what was installed taken out again, once its records are withdrawn. No label says "or" over
                      several keys: that is two installs with the same values.
                    items:
                      description: Install is one way to install external-dns.
                      properties:
                        clusterSelector:
                          description: ClusterSelector selects by labels and by source,
                            among the clusters of the DNSForwarding. Without it all
                            of those.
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
                              description: 'Sources are where the cluster comes from;
                                none: from anywhere.'
                              items:
                                description: Source is where a cluster is known from.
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
                        namespace:
                          default: external-dns
                          description: Namespace it is installed in. One that is not
                            there is made, and goes again when nothing else is left
                            in it.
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
                          description: ReleaseName is what Helm calls it.
                          maxLength: 42
                          type: string
                          x-kubernetes-validations:
                          - messageExpression: '''"'' + self + ''": must be lower-case
                              letters, digits and hyphens, for example external-dns'''
                            rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                        secrets:
                          description: |-
                            Secrets are copied from corednsconfig's namespace into the one it is installed in, and kept up to date: those that
                            values name, pull secrets too.
                          items:
                            description: SecretCopy is a Secret that is copied into
                              a cluster.
                            properties:
                              source:
                                description: Source is its name in corednsconfig's
                                  namespace.
                                maxLength: 253
                                minLength: 1
                                type: string
                              target:
                                description: Target is its name in the cluster.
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
                            Values are those of the chart. In texts the placeholders <cluster.name>, <cluster.namespace>,
                            <environment>, <provider.name> (the DNSForwarding's name) and <provider.namespace> (corednsconfig's) may stand.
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
                description: Mode Plan shows what would be written and touches nothing;
                  Apply writes.
                enum:
                - Plan
                - Apply
                type: string
              orphanAfter:
                default: 1h
                description: OrphanAfter is how long a removal waits for a cluster
                  that cannot be reached before it leaves it as it is.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''": must be a time from 0s to
                    168h, for example 1h'''
                  rule: duration(self) >= duration('0s') && duration(self) <= duration('168h')
              probes:
                description: |-
                  Probes are names in the zones that exist. Asked in a cluster they must be answered, with records or with none,
                  before the cluster counts as resolving. Without any the zones' own names are asked.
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
                description: Rollout says in which steps clusters follow a change.
                properties:
                  canary:
                    default: 1
                    description: Canary is the number of clusters in the first step.
                    format: int32
                    maximum: 1000
                    minimum: 1
                    type: integer
                  loadGate:
                    default: Auto
                    description: |-
                      LoadGate says what to do in a cluster where the new configuration cannot be tried in a pod before it is written:
                      Auto goes on without the trial, Require refuses, Off does not try anywhere.
                    enum:
                    - Auto
                    - Require
                    - "Off"
                    type: string
                  percent:
                    default: 10
                    description: Percent of the selected clusters is the second step,
                      at least one.
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                type: object
              rules:
                description: Rules say which zones go where. A zone stands in one
                  of them only; of nested zones the longer one wins.
                items:
                  description: Rule is a set of zones with the servers that answer
                    for them.
                  properties:
                    log:
                      description: |-
                        Log has the DNS of the clusters log each question for these zones, where it can tell them from others: a CoreDNS whose
                        server blocks are written.
                      type: boolean
                    upstreams:
                      description: |-
                        Upstreams are the addresses of the central DNS, asked in this order: "10.0.0.53", "10.0.0.53:5353" or
                        "[2001:db8::53]:5353". They have to be reached from the pods of every selected cluster, and stay the same.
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
                      description: Zones are domain names, the base domain of a landscape
                        for example.
                      items:
                        description: Zone is a domain name below which everything
                          is forwarded.
                        maxLength: 253
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''": must be a domain
                            name in lower case without a dot at the end, for example
                            openmcp.cluster'''
                          rule: self.matches('^[a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?([.][a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9_])?)*$')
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
            description: |-
              Status is what was found and done. Until anybody has looked it speaks of a generation that is none, so that a new
              object does not pass for one that is carried out.
            properties:
              clusters:
                description: Clusters are those selected, and those that have something
                  of this DNSForwarding to be taken back.
                items:
                  description: ClusterStatus is one cluster.
                  properties:
                    conditions:
                      description: |-
                        Conditions: Detected, Supported, Validated, Applied, Loaded, Resolving, Conflict, Degraded; Reachable besides, and
                        Orphaned for a cluster that could not be cleaned, and Warning if there is one.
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
                      description: 'Dialect is how the cluster takes zones: corefile,
                        custom-configmap, openshift, …'
                      type: string
                    diff:
                      description: Diff is what would be written, in mode Plan. A
                        long one is cut; corednsconfig plan prints all of it.
                      type: string
                    externalDNS:
                      description: ExternalDNS is what of external-dns is in the cluster,
                        or is being put there.
                      properties:
                        digest:
                          description: 'Digest names the chart, the values and the
                            rest that were handed to the cluster last. Empty: it is
                            to go.'
                          type: string
                        namespace:
                          description: Namespace and Release are where it is and what
                            Helm calls it.
                          type: string
                        namespaceReady:
                          description: 'NamespaceReady is true once the namespace
                            was seen: rights in it can be asked for from then on.'
                          type: boolean
                        release:
                          type: string
                      required:
                      - namespace
                      - release
                      type: object
                    hash:
                      description: Hash is what CoreDNS reports for the configuration.
                      type: string
                    installDiff:
                      description: InstallDiff is what would change of external-dns,
                        in mode Plan.
                      type: string
                    leavingSince:
                      description: LeavingSince is when the cluster was no longer
                        selected, or the DNSForwarding deleted.
                      format: date-time
                      type: string
                    loadedReplicas:
                      format: int32
                      type: integer
                    name:
                      description: 'Name is unique: "local", or the source in lower
                        case with namespace and name, "kubeconfig/dns/spoke-1".'
                      type: string
                    probeMilliseconds:
                      description: ProbeMilliseconds is the time of the last answered
                        question for a zone, rounded up.
                      format: int32
                      type: integer
                    replicas:
                      description: Replicas are the DNS pods, LoadedReplicas those
                        that run what is wished.
                      format: int32
                      type: integer
                    revision:
                      description: 'Revision is what was handed to the cluster last.
                        Empty: nothing was.'
                      type: string
                    rolledBack:
                      description: RolledBack says why Revision was taken back.
                      type: string
                    state:
                      description: State in a word.
                      type: string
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
                  Conditions of the whole: Accepted, Ready, Halted; ExternalDNS where it is wished, and Stalled where somebody has to
                  do something before anything goes on.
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
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  the rest speaks of.
                format: int64
                type: integer
              ready:
                description: 'Ready is how many clusters are, of those selected: "3/5".'
                type: string
              revision:
                description: Revision names the newest rules. A new one begins a new
                  roll-out.
                type: string
              revisions:
                description: Revisions are the rules that clusters have, the newest
                  and those before it.
                items:
                  description: Revision is a set of rules that was rolled out, or
                    is.
                  properties:
                    attempt:
                      description: Attempt is the text of the annotation dns.spokedns.io/retry.
                      type: string
                    name:
                      description: Name is a digest of the rest.
                      type: string
                    rules:
                      items:
                        description: RevisionRule is a Rule as it was.
                        properties:
                          log:
                            type: boolean
                          upstreams:
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                          zones:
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
                description: Stage is how far the roll-out is.
                type: string
              summary:
                description: Summary counts the clusters by their state.
                properties:
                  failed:
                    format: int32
                    type: integer
                  progressing:
                    format: int32
                    type: integer
                  ready:
                    format: int32
                    type: integer
                  selected:
                    format: int32
                    type: integer
                required:
                - failed
                - progressing
                - ready
                - selected
                type: object
              zones:
                description: Zones are those of the rules, for people.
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
