---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: dnszones.dns.spokedns.io
spec:
  group: dns.spokedns.io
  names:
    categories:
    - spokedns
    kind: DNSZone
    listKind: DNSZoneList
    plural: dnszones
    shortNames:
    - dnsz
    singular: dnszone
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.zoneName
      name: Zone
      type: string
    - description: Servers that serve it, of those selected
      jsonPath: .status.ready
      name: Ready
      type: string
    - jsonPath: .status.conditions[0].reason
      name: Status
      type: string
    - description: DNSRecords in it
      jsonPath: .status.records
      name: Records
      type: integer
    - jsonPath: .status.serial
      name: Serial
      type: integer
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .spec.dnssecPolicy
      name: DNSSEC
      priority: 1
      type: string
    - jsonPath: .status.conditions[0].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: DNSZone is a zone hosted on the selected DNSServers.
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
            description: DNSZoneSpec is the desired zone.
            properties:
              allowTransfer:
                description: AllowTransfer lists addresses and networks, besides the
                  secondaries, that may transfer the zone.
                items:
                  maxLength: 64
                  type: string
                maxItems: 64
                type: array
                x-kubernetes-list-type: set
                x-kubernetes-validations:
                - messageExpression: '''"'' + self.filter(a, !isIP(a) && !isCIDR(a))[0]
                    + ''": must be an address or a network, for example 10.0.0.54
                    or 10.0.0.0/24'''
                  rule: self.all(a, isIP(a) || isCIDR(a))
              alsoNotify:
                description: AlsoNotify lists addresses, besides the secondaries,
                  that are notified of changes.
                items:
                  maxLength: 64
                  type: string
                maxItems: 64
                type: array
                x-kubernetes-list-type: set
                x-kubernetes-validations:
                - messageExpression: '''"'' + self.filter(a, !(isIP(a) || (a.matches(''^[0-9.]+:[1-9][0-9]{0,4}$'')
                    && isIP(a.split('':'')[0]) && int(a.split('':'')[1]) <= 65535)
                    || (a.matches(''^[[][0-9A-Fa-f:]+[]]:[1-9][0-9]{0,4}$'') && isIP(a.split('']'')[0].substring(1))
                    && int(a.split('']:'')[1]) <= 65535)))[0] + ''": must be an IP
                    address, with or without a port: 10.0.0.54, 10.0.0.54:5353 or
                    [2001:db8::54]:5353'''
                  rule: self.all(a, isIP(a) || (a.matches('^[0-9.]+:[1-9][0-9]{0,4}$')
                    && isIP(a.split(':')[0]) && int(a.split(':')[1]) <= 65535) ||
                    (a.matches('^[[][0-9A-Fa-f:]+[]]:[1-9][0-9]{0,4}$') && isIP(a.split(']')[0].substring(1))
                    && int(a.split(']:')[1]) <= 65535))
              childNamespaces:
                description: ChildNamespaces lists other namespaces that may create
                  child zones on this zone's servers; "*" allows all.
                items:
                  maxLength: 63
                  type: string
                maxItems: 128
                type: array
                x-kubernetes-list-type: set
                x-kubernetes-validations:
                - messageExpression: '''"'' + self.filter(n, n != ''*'' && !n.matches(''^[a-z0-9]([-a-z0-9]*[a-z0-9])?$''))[0]
                    + ''": must be the name of a namespace, or "*" for all'''
                  rule: self.all(n, n == '*' || n.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'))
              deletionPolicy:
                description: |-
                  DeletionPolicy specifies what happens to the zone when the DNSZone is deleted. Delete removes the zone from the servers. Retain keeps
                  it there with all records. The default is Delete. But if Helm or a GitOps tool manages the DNSZone, and the zone has names, the
                  deletion waits until you set this field.
                enum:
                - Delete
                - Retain
                type: string
              dnssecPolicy:
                description: |-
                  DNSSECPolicy names a dnssec-policy on the primaries; "default" is built into BIND. If empty, a new zone is unsigned, and a signed
                  zone keeps its policy. "none" stops signing.
                maxLength: 63
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''": must be the name of a dnssec-policy
                    in named.conf, or default'''
                  rule: self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*$')
              nameServers:
                description: |-
                  NameServers are the zone's NS records, with glue for names inside the zone. By default, an existing zone keeps its NS records,
                  and a zone that the controller creates has soa.primaryNS. If that name is inside the zone, specify its address in a DNSRecord.
                items:
                  description: NameServer is one NS record, with its glue.
                  properties:
                    hostname:
                      description: Hostname is the server's fully qualified name.
                      maxLength: 254
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - messageExpression: '''"'' + self + ''": must be the complete
                          name of a server, for example ns1.example.org'''
                        rule: self.matches('^([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?$')
                      - messageExpression: '''"'' + self + ''" is an address: must
                          be the name of a server, for example ns1.example.org'''
                        rule: '!self.matches(''(^| )[0-9]+[.][0-9]+[.][0-9]+[.][0-9]+[.]?$'')'
                    ipv4Addresses:
                      description: IPv4Addresses and IPv6Addresses are glue, allowed
                        only for names inside the zone.
                      items:
                        maxLength: 45
                        type: string
                      maxItems: 8
                      type: array
                      x-kubernetes-list-type: set
                      x-kubernetes-validations:
                      - messageExpression: '''"'' + self.filter(a, !isIP(a) || ip(a).family()
                          != 4)[0] + ''": must be an IPv4 address, for example 192.0.2.53'''
                        rule: self.all(a, isIP(a) && ip(a).family() == 4)
                    ipv6Addresses:
                      items:
                        maxLength: 45
                        type: string
                      maxItems: 8
                      type: array
                      x-kubernetes-list-type: set
                      x-kubernetes-validations:
                      - messageExpression: '''"'' + self.filter(a, !isIP(a) || ip(a).family()
                          != 6)[0] + ''": must be an IPv6 address, for example 2001:db8::53'''
                        rule: self.all(a, isIP(a) && ip(a).family() == 6)
                    ttl:
                      description: 'TTL of the glue, in seconds. Default: the zone''s
                        TTL.'
                      format: int64
                      maximum: 2147483647
                      minimum: 1
                      type: integer
                  required:
                  - hostname
                  type: object
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - hostname
                x-kubernetes-list-type: map
              orphanAfter:
                default: 1h
                description: OrphanAfter is how long a removal waits for an unreachable
                  server before leaving the zone on it.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''": must be a time from 0s to
                    168h, for example 1h'''
                  rule: duration(self) >= duration('0s') && duration(self) <= duration('168h')
              recordNames:
                description: |-
                  RecordNames restricts the names that DNSRecords of other namespaces may use. Names are relative to the zone; "@" is the apex.
                  Default: all free names.
                items:
                  description: NameRule allows namespaces to use names.
                  properties:
                    names:
                      description: 'Names are patterns: {{namespace}} is replaced
                        by the namespace, and * matches any characters, including
                        dots.'
                      items:
                        maxLength: 253
                        type: string
                      maxItems: 32
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                      x-kubernetes-validations:
                      - messageExpression: '''"'' + self.filter(n, !n.matches(''^(@|([-a-z0-9_/*]|[{][{](namespace|
                          namespace )[}][}])+([.]([-a-z0-9_/*]|[{][{](namespace| namespace
                          )[}][}])+)*)$''))[0] + ''": must be a name in lower case
                          without a dot at the end, in which {{namespace}} is replaced
                          by the namespace and * matches any characters, for example
                          *.{{namespace}}.example.org'''
                        rule: self.all(n, n.matches('^(@|([-a-z0-9_/*]|[{][{](namespace|
                          namespace )[}][}])+([.]([-a-z0-9_/*]|[{][{](namespace| namespace
                          )[}][}])+)*)$'))
                    namespaces:
                      description: 'Namespaces that may use the names; * matches any
                        characters. Default: all.'
                      items:
                        maxLength: 63
                        type: string
                      maxItems: 64
                      type: array
                      x-kubernetes-list-type: set
                      x-kubernetes-validations:
                      - messageExpression: '''"'' + self.filter(n, !n.matches(''^[-a-z0-9*]+$''))[0]
                          + ''": must be the name of a namespace, in which * matches
                          any characters: team-a or team-*'''
                        rule: self.all(n, n.matches('^[-a-z0-9*]+$'))
                  required:
                  - names
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-type: atomic
              recordNamespaces:
                description: RecordNamespaces lists other namespaces whose DNSRecords
                  may use the zone; "*" allows all.
                items:
                  maxLength: 63
                  type: string
                maxItems: 128
                type: array
                x-kubernetes-list-type: set
                x-kubernetes-validations:
                - messageExpression: '''"'' + self.filter(n, n != ''*'' && !n.matches(''^[a-z0-9]([-a-z0-9]*[a-z0-9])?$''))[0]
                    + ''": must be the name of a namespace, or "*" for all'''
                  rule: self.all(n, n == '*' || n.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'))
              recordsFrom:
                description: RecordsFrom selects DNSRecords without spec.zone from
                  all allowed namespaces. A record must match at least one selector.
                items:
                  description: RecordSource selects DNSRecords.
                  properties:
                    selector:
                      description: Selector matches the labels of DNSRecords.
                      properties:
                        matchExpressions:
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
                          maxItems: 32
                          type: array
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          additionalProperties:
                            type: string
                          description: MatchLabels and MatchExpressions work as in
                            a label selector of Kubernetes.
                          maxProperties: 32
                          type: object
                      type: object
                      x-kubernetes-validations:
                      - messageExpression: '''selects nothing: must have matchLabels
                          or matchExpressions; to select all DNSRecords, use an expression
                          with operator Exists'''
                        rule: (has(self.matchLabels) && self.matchLabels.size() >
                          0) || (has(self.matchExpressions) && self.matchExpressions.size()
                          > 0)
                      - fieldPath: .matchExpressions
                        message: every operator must be In, NotIn, Exists or DoesNotExist
                        rule: '!has(self.matchExpressions) || self.matchExpressions.all(e,
                          e.operator in [''In'', ''NotIn'', ''Exists'', ''DoesNotExist''])'
                      - fieldPath: .matchExpressions
                        message: must have values with the operators In and NotIn,
                          and none with Exists and DoesNotExist
                        rule: '!has(self.matchExpressions) || self.matchExpressions.all(e,
                          (e.operator in [''In'', ''NotIn'']) == (has(e.values) &&
                          e.values.size() > 0))'
                  required:
                  - selector
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
              serverSelector:
                description: ServerSelector selects DNSServers in any namespace by
                  label. They must allow this zone's namespace.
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
                type: object
                x-kubernetes-map-type: atomic
                x-kubernetes-validations:
                - messageExpression: '''selects nothing: must have matchLabels or
                    matchExpressions; to select all DNSServers, use an expression
                    with operator Exists'''
                  rule: (has(self.matchLabels) && self.matchLabels.size() > 0) ||
                    (has(self.matchExpressions) && self.matchExpressions.size() >
                    0)
                - fieldPath: .matchExpressions
                  message: every operator must be In, NotIn, Exists or DoesNotExist
                  rule: '!has(self.matchExpressions) || self.matchExpressions.all(e,
                    e.operator in [''In'', ''NotIn'', ''Exists'', ''DoesNotExist''])'
                - fieldPath: .matchExpressions
                  message: must have values with the operators In and NotIn, and none
                    with Exists and DoesNotExist
                  rule: '!has(self.matchExpressions) || self.matchExpressions.all(e,
                    (e.operator in [''In'', ''NotIn'']) == (has(e.values) && e.values.size()
                    > 0))'
              sharedNames:
                description: |-
                  SharedNames lets DNSRecords add to names that belong to another namespace. By default, a name belongs to the namespace that has
                  published it first, and the apex to the zone's namespace.
                items:
                  description: SharedName lets namespaces publish records at names
                    of other namespaces. recordNamespaces and recordNames still apply.
                  properties:
                    names:
                      description: 'Names are exact names, written as in a DNSRecord:
                        "www", "@" for the apex, or "*.apps" for that wildcard. Default:
                        all names.'
                      items:
                        maxLength: 254
                        pattern: ^(@|([*]|[-A-Za-z0-9_/]+)([.][-A-Za-z0-9_/]+)*[.]?)$
                        type: string
                      maxItems: 128
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                    namespaces:
                      description: Namespaces that may add records; * matches any
                        characters.
                      items:
                        maxLength: 63
                        pattern: ^[a-z0-9*]([-a-z0-9*]*[a-z0-9*])?$
                        type: string
                      maxItems: 128
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                    types:
                      description: 'Types of the records that they may add. Default:
                        all types.'
                      items:
                        enum:
                        - A
                        - AAAA
                        - CNAME
                        - TXT
                        - MX
                        - NS
                        - DS
                        - SRV
                        - NAPTR
                        - CAA
                        - PTR
                        - SVCB
                        - HTTPS
                        - TLSA
                        - SSHFP
                        type: string
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                  required:
                  - namespaces
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-type: atomic
              soa:
                description: SOA is the start of authority (RFC 1035 §3.3.13).
                properties:
                  adminEmail:
                    description: 'AdminEmail is the zone administrator''s address:
                      hostmaster@example.org.'
                    maxLength: 254
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''": must be an e-mail address
                        like hostmaster@example.org'''
                      rule: self.matches(r'^[A-Za-z0-9_+=-][A-Za-z0-9._+=\\-]*(@[A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)*|([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)+)[.]?$')
                  expire:
                    description: 'Expire is how long secondaries serve the zone without
                      reaching a primary. Default: 604800.'
                    format: int64
                    maximum: 2147483647
                    minimum: 1
                    type: integer
                  negativeTTL:
                    description: 'NegativeTTL is how long resolvers cache negative
                      answers (RFC 2308). Default: 300.'
                    format: int64
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  primaryNS:
                    description: PrimaryNS is the name of the primary server.
                    maxLength: 254
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''": must be the complete
                        name of a server, for example ns1.example.org'''
                      rule: self.matches('^([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?$')
                    - messageExpression: '''"'' + self + ''" is an address: must be
                        the name of a server, for example ns1.example.org'''
                      rule: '!self.matches(''(^| )[0-9]+[.][0-9]+[.][0-9]+[.][0-9]+[.]?$'')'
                  refresh:
                    description: 'Refresh is how often secondaries poll for changes.
                      Default: 3600.'
                    format: int64
                    maximum: 2147483647
                    minimum: 1
                    type: integer
                  retry:
                    description: 'Retry is how long secondaries wait after a failed
                      refresh. Default: 600.'
                    format: int64
                    maximum: 2147483647
                    minimum: 1
                    type: integer
                  serial:
                    description: Serial is the zone's minimum serial. If omitted,
                      serials are chosen automatically. They never decrease.
                    format: int64
                    maximum: 4294967295
                    minimum: 1
                    type: integer
                  ttl:
                    description: 'TTL of the SOA record, in seconds. Default: the
                      zone''s TTL.'
                    format: int64
                    maximum: 2147483647
                    minimum: 1
                    type: integer
                required:
                - adminEmail
                - primaryNS
                type: object
                x-kubernetes-validations:
                - fieldPath: .expire
                  message: must be more than refresh, so that a secondary queries
                    the primary again before the zone expires (RFC 1912 §2.2), for
                    example 604800
                  rule: '(has(self.expire) ? self.expire : 604800) > (has(self.refresh)
                    ? self.refresh : 3600)'
              ttl:
                default: 300
                description: TTL in seconds of the NS records, and the default for
                  the SOA, glue and DNSRecords.
                format: int64
                maximum: 2147483647
                minimum: 1
                type: integer
              updateKeys:
                description: |-
                  UpdateKeys lists the TSIG keys of other programs, and what each may change. It only applies to primaries on which the controller
                  has created the zone.
                items:
                  description: UpdateKey allows another program to change records
                    with its own TSIG key.
                  properties:
                    name:
                      description: Name is the name of the key in the configuration
                        of the primaries. It is not the name of a Secret.
                      maxLength: 253
                      type: string
                      x-kubernetes-validations:
                      - messageExpression: '''"'' + self + ''": must be the name of
                          a TSIG key on the servers, for example cert-manager'''
                        rule: self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*$')
                    names:
                      description: Names lists the exact names that the key may change.
                        They are relative to the zone, unless they end with a dot;
                        "@" is the apex.
                      items:
                        maxLength: 254
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''": must be @ or a name
                            in lower case without wildcards, for example _acme-challenge.www'''
                          rule: self.matches('^(@|[-a-z0-9_/.]+)$')
                      maxItems: 64
                      type: array
                      x-kubernetes-list-type: set
                    subdomains:
                      description: Subdomains lists names that the key may change
                        together with all names below them.
                      items:
                        maxLength: 254
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''": must be @ or a name
                            in lower case without wildcards, for example _acme-challenge.www'''
                          rule: self.matches('^(@|[-a-z0-9_/.]+)$')
                      maxItems: 64
                      type: array
                      x-kubernetes-list-type: set
                    transfer:
                      description: Transfer also allows the key to read the whole
                        zone from the primaries, as external-dns must.
                      type: boolean
                    types:
                      description: Types lists the record types that the key may change.
                        ANY allows all, even the zone's SOA and NS records if the
                        names include them.
                      items:
                        enum:
                        - A
                        - AAAA
                        - CAA
                        - CNAME
                        - DHCID
                        - DS
                        - HTTPS
                        - MX
                        - NAPTR
                        - NS
                        - PTR
                        - SRV
                        - SSHFP
                        - SVCB
                        - TLSA
                        - TXT
                        - ANY
                        type: string
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                  required:
                  - name
                  - types
                  type: object
                  x-kubernetes-validations:
                  - message: 'allows nothing: must have names or subdomains; the subdomain
                      @ is the whole zone'
                    rule: (has(self.names) && self.names.size() > 0) || (has(self.subdomains)
                      && self.subdomains.size() > 0)
                maxItems: 128
                type: array
                x-kubernetes-list-type: atomic
              zoneName:
                description: ZoneName is the zone's name, forward ("example.org")
                  or reverse ("2.0.192.in-addr.arpa").
                maxLength: 253
                minLength: 1
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''": must be a domain name in
                    lower case without a dot at the end, for example example.org or
                    2.0.192.in-addr.arpa'''
                  rule: self.matches('^[a-z0-9_]([-a-z0-9_/]{0,61}[a-z0-9_])?([.][a-z0-9_]([-a-z0-9_/]{0,61}[a-z0-9_])?)*$')
                - messageExpression: '''"'' + self + ''" is an address: must be the
                    name of a zone; the reverse zone of 192.0.2.0/24 is 2.0.192.in-addr.arpa'''
                  rule: self.size() > 63 || !isIP(self)
                - messageExpression: '''"'' + oldSelf + ''" cannot become "'' + self
                    + ''": create another DNSZone, because a zone cannot be renamed'''
                  rule: self == oldSelf
            required:
            - serverSelector
            - soa
            - zoneName
            type: object
            x-kubernetes-validations:
            - fieldPath: .nameServers
              messageExpression: '''"'' + self.nameServers.map(n, ((''.'' + n.hostname.lowerAscii()).endsWith(''.''
                + self.zoneName) || (''.'' + n.hostname.lowerAscii()).endsWith(''.''
                + self.zoneName + ''.'')) && !(has(n.ipv4Addresses) && n.ipv4Addresses.size()
                > 0 || has(n.ipv6Addresses) && n.ipv6Addresses.size() > 0), n.hostname)[0]
                + ''" is in the zone: its addresses must be in ipv4Addresses or ipv6Addresses,
                otherwise resolvers cannot find it'''
              rule: '!has(self.nameServers) || self.nameServers.filter(n, ((''.''
                + n.hostname.lowerAscii()).endsWith(''.'' + self.zoneName) || (''.''
                + n.hostname.lowerAscii()).endsWith(''.'' + self.zoneName + ''.''))
                && !(has(n.ipv4Addresses) && n.ipv4Addresses.size() > 0 || has(n.ipv6Addresses)
                && n.ipv6Addresses.size() > 0)).size() == 0'
            - fieldPath: .nameServers
              messageExpression: '''"'' + self.nameServers.map(n, !((''.'' + n.hostname.lowerAscii()).endsWith(''.''
                + self.zoneName) || (''.'' + n.hostname.lowerAscii()).endsWith(''.''
                + self.zoneName + ''.'')) && (has(n.ipv4Addresses) && n.ipv4Addresses.size()
                > 0 || has(n.ipv6Addresses) && n.ipv6Addresses.size() > 0), n.hostname)[0]
                + ''" is outside the zone '' + self.zoneName + '': must have no addresses,
                which belong into the zone of the name'''
              rule: '!has(self.nameServers) || self.nameServers.filter(n, !((''.''
                + n.hostname.lowerAscii()).endsWith(''.'' + self.zoneName) || (''.''
                + n.hostname.lowerAscii()).endsWith(''.'' + self.zoneName + ''.''))
                && (has(n.ipv4Addresses) && n.ipv4Addresses.size() > 0 || has(n.ipv6Addresses)
                && n.ipv6Addresses.size() > 0)).size() == 0'
          status:
            default:
              observedGeneration: 0
            description: Status is the observed state. Its observedGeneration is 0
              until the first reconciliation.
            properties:
              conditions:
                description: 'Conditions: Ready, Accepted and Degraded, with the most
                  relevant first. Stalled is added if the spec is invalid.'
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
              dsRecords:
                description: DSRecords are a signed zone's DS records. Publish them
                  in the parent zone.
                items:
                  type: string
                type: array
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  this status describes.
                format: int64
                type: integer
              ready:
                description: 'Ready is how many selected servers serve the zone: "3/4".'
                type: string
              records:
                description: Records counts the zone's DNSRecords.
                format: int32
                type: integer
              serial:
                description: Serial is the highest observed serial.
                format: int64
                type: integer
              servers:
                description: Servers lists the selected servers, and servers from
                  which the zone is being removed.
                items:
                  description: ZoneServer is a zone's status on one server.
                  properties:
                    message:
                      description: Message explains why the state is not Serving.
                      type: string
                    name:
                      description: Name is the DNSServer, as namespace/name.
                      type: string
                    role:
                      description: Role distinguishes primary and secondary servers.
                      enum:
                      - Primary
                      - Secondary
                      type: string
                    serial:
                      description: Serial that the server serves.
                      format: int64
                      type: integer
                    since:
                      description: Since is when State last changed.
                      format: date-time
                      type: string
                    state:
                      description: |-
                        State is Pending, Provisioned (created, but still empty), Serving, Behind (stuck at an old serial), Failed, or Leaving (being
                        removed).
                      enum:
                      - Pending
                      - Provisioned
                      - Serving
                      - Behind
                      - Failed
                      - Leaving
                      type: string
                  required:
                  - name
                  - role
                  - state
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
            type: object
        required:
        - spec
        type: object
    selectableFields:
    - jsonPath: .spec.zoneName
    served: true
    storage: true
    subresources:
      status: {}
