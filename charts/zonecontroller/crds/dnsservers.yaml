---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: dnsservers.dns.spokedns.io
spec:
  group: dns.spokedns.io
  names:
    categories:
    - spokedns
    kind: DNSServer
    listKind: DNSServerList
    plural: dnsservers
    shortNames:
    - dnssrv
    singular: dnsserver
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.address
      name: Address
      type: string
    - jsonPath: .spec.role
      name: Role
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: DNSZones that use it
      jsonPath: .status.zones
      name: Zones
      type: integer
    - jsonPath: .status.version
      name: Version
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: How far its clock is ahead
      jsonPath: .status.clockSkew
      name: Skew
      priority: 1
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: DNSServer is a DNS server that hosts zones. DNSZones select it
          by label.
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
            description: DNSServerSpec specifies how to reach and control a server.
            properties:
              address:
                description: 'Address is the server''s TCP address for DNS: "10.0.0.53",
                  "10.0.0.53:5353" or a host name with a port.'
                maxLength: 262
                minLength: 1
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''": must be an IP address, with
                    or without a port, or a host name with one: 10.0.0.53, 10.0.0.53:5353,
                    [2001:db8::53]:5353 or ns1.example.org:53'''
                  rule: isIP(self) || (self.matches('^[0-9.]+:[1-9][0-9]{0,4}$') &&
                    isIP(self.split(':')[0]) && int(self.split(':')[1]) <= 65535)
                    || (self.matches('^[[][0-9A-Fa-f:]+[]]:[1-9][0-9]{0,4}$') && isIP(self.split(']')[0].substring(1))
                    && int(self.split(']:')[1]) <= 65535) || (self.matches('^[A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)*[.]?:[1-9][0-9]{0,4}$')
                    && !self.matches('^[0-9.]+:') && int(self.split(':')[1]) <= 65535)
              allowedNamespaces:
                description: AllowedNamespaces lists other namespaces whose DNSZones
                  may use the server; "*" allows all.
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
              control:
                description: Control specifies how the controller creates zones. If
                  omitted, the controller only checks that they exist.
                properties:
                  catalog:
                    description: Catalog is a catalog zone (RFC 9432) that the server
                      is configured to consume. The primaries host it.
                    properties:
                      zone:
                        description: Zone is the catalog zone's name.
                        maxLength: 253
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''": must be a domain
                            name in lower case without a dot at the end, for example
                            example.org or 2.0.192.in-addr.arpa'''
                          rule: self.matches('^[a-z0-9_]([-a-z0-9_/]{0,61}[a-z0-9_])?([.][a-z0-9_]([-a-z0-9_/]{0,61}[a-z0-9_])?)*$')
                        - messageExpression: '''"'' + self + ''" is an address: must
                            be the name of a zone; the reverse zone of 192.0.2.0/24
                            is 2.0.192.in-addr.arpa'''
                          rule: self.size() > 63 || !isIP(self)
                    required:
                    - zone
                    type: object
                  knot:
                    description: Knot is Knot DNS's control socket, which the controller
                      must have access to.
                    properties:
                      socket:
                        description: Socket is the socket's path.
                        maxLength: 107
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''": must be the absolute
                            path of a socket, for example /run/knot/knot.sock'''
                          rule: self.matches('^/[-A-Za-z0-9_./+@]+$')
                    required:
                    - socket
                    type: object
                  rndc:
                    description: RNDC is BIND's control channel.
                    properties:
                      address:
                        description: Address of the channel. The default port is 953.
                        maxLength: 262
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''": must be an IP address,
                            with or without a port, or a host name with one: 10.0.0.53,
                            10.0.0.53:953, [2001:db8::53]:953 or ns1.example.org:953'''
                          rule: isIP(self) || (self.matches('^[0-9.]+:[1-9][0-9]{0,4}$')
                            && isIP(self.split(':')[0]) && int(self.split(':')[1])
                            <= 65535) || (self.matches('^[[][0-9A-Fa-f:]+[]]:[1-9][0-9]{0,4}$')
                            && isIP(self.split(']')[0].substring(1)) && int(self.split(']:')[1])
                            <= 65535) || (self.matches('^[A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)*[.]?:[1-9][0-9]{0,4}$')
                            && !self.matches('^[0-9.]+:') && int(self.split(':')[1])
                            <= 65535)
                      key:
                        description: Key references the Secret with the control key,
                          in the same format as TSIG.
                        properties:
                          name:
                            description: Name of the Secret.
                            maxLength: 253
                            minLength: 1
                            type: string
                            x-kubernetes-validations:
                            - messageExpression: '''"'' + self + ''": must be the
                                name of an object: lower case letters, digits, dots
                                and dashes'''
                              rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                        required:
                        - name
                        type: object
                      rotateAfter:
                        description: |-
                          RotateAfter is the age at which the controller replaces the key. The server must read the Secret's control.conf. The old key
                          remains until the server accepts the new key. Default: no rotation.
                        maxLength: 32
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''": must be a time from
                            1h to 8760h, for example 720h'''
                          rule: duration(self) >= duration('1h') && duration(self)
                            <= duration('8760h')
                      view:
                        description: 'View in which zones are created. Default: the
                          server''s only view.'
                        maxLength: 63
                        type: string
                        x-kubernetes-validations:
                        - messageExpression: '''"'' + self + ''": must be the name
                            of a view in named.conf'''
                          rule: self.matches('^[A-Za-z0-9_][-A-Za-z0-9_.]*$')
                    required:
                    - address
                    - key
                    type: object
                type: object
                x-kubernetes-validations:
                - messageExpression: '((has(self.rndc) ? 1 : 0) + (has(self.knot)
                    ? 1 : 0) + (has(self.catalog) ? 1 : 0) == 0 ? ''none'' : ''more
                    than one'') + '' of rndc, knot and catalog: must be exactly one,
                    or no control if zones are created outside the controller'''
                  rule: '(has(self.rndc) ? 1 : 0) + (has(self.knot) ? 1 : 0) + (has(self.catalog)
                    ? 1 : 0) == 1'
              role:
                description: Role specifies whether the server accepts updates or
                  receives its zones by transfer.
                enum:
                - Primary
                - Secondary
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + oldSelf + ''" cannot become "'' + self
                    + ''": create another DNSServer'''
                  rule: self == oldSelf
              transferAddress:
                description: 'TransferAddress is the address that other servers use
                  for transfers and notifications. Default: Address.'
                maxLength: 262
                minLength: 1
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''": must be an IP address, with
                    or without a port, or a host name with one: 10.0.0.53, 10.0.0.53:5353,
                    [2001:db8::53]:5353 or ns1.example.org:53'''
                  rule: isIP(self) || (self.matches('^[0-9.]+:[1-9][0-9]{0,4}$') &&
                    isIP(self.split(':')[0]) && int(self.split(':')[1]) <= 65535)
                    || (self.matches('^[[][0-9A-Fa-f:]+[]]:[1-9][0-9]{0,4}$') && isIP(self.split(']')[0].substring(1))
                    && int(self.split(']:')[1]) <= 65535) || (self.matches('^[A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)*[.]?:[1-9][0-9]{0,4}$')
                    && !self.matches('^[0-9.]+:') && int(self.split(':')[1]) <= 65535)
              tsig:
                description: |-
                  TSIG references the Secret whose key signs updates and transfers. It contains either "name", "algorithm" (default hmac-sha256) and
                  "secret" (base64), or "key" with the output of tsig-keygen.
                properties:
                  name:
                    description: Name of the Secret.
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''": must be the name of
                        an object: lower case letters, digits, dots and dashes'''
                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                required:
                - name
                type: object
              zoneNames:
                description: |-
                  ZoneNames restricts the zone names that other namespaces may use on the server. Default: all names. A DNSZone below an earlier
                  DNSZone of another namespace also needs permission from that zone's childNamespaces.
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
            required:
            - address
            - role
            type: object
            x-kubernetes-validations:
            - fieldPath: .control
              messageExpression: '''catalog on a primary: must be on secondaries,
                which create the zones of a catalog themselves (RFC 9432); a primary
                must have rndc, knot or no control'''
              rule: self.role == 'Secondary' || !has(self.control) || !has(self.control.catalog)
          status:
            default:
              observedGeneration: 0
            description: Status is the observed state. Its observedGeneration is 0
              until the first reconciliation.
            properties:
              clockSkew:
                description: ClockSkew is how far the server's clock is ahead of the
                  controller's, in whole seconds. Differences below 2 s are omitted.
                type: string
              conditions:
                description: 'Conditions: Ready, Reachable, Controlled, KeyCurrent
                  if rotateAfter is set, and Stalled if the spec is invalid.'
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
                  this status describes.
                format: int64
                type: integer
              version:
                description: Version as reported by the server.
                type: string
              zones:
                description: Zones counts the DNSZones that use the server.
                format: int32
                type: integer
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
