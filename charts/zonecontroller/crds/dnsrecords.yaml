---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: dnsrecords.dns.spokedns.io
spec:
  group: dns.spokedns.io
  names:
    categories:
    - spokedns
    kind: DNSRecord
    listKind: DNSRecordList
    plural: dnsrecords
    shortNames:
    - dnsrec
    singular: dnsrecord
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.fqdn
      name: Name
      type: string
    - jsonPath: .spec.type
      name: Type
      type: string
    - jsonPath: .spec.values
      name: Values
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Status
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .spec.ttl
      name: TTL
      priority: 1
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].message
      name: Message
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: DNSRecord specifies values for one name and type. All DNSRecords
          with that name and type form one RRset.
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
            description: DNSRecordSpec is the desired record.
            properties:
              name:
                description: Name is relative to the zone ("www", "*.apps", "@" for
                  the apex), or fully qualified with a trailing dot.
                maxLength: 254
                minLength: 1
                type: string
                x-kubernetes-validations:
                - messageExpression: '''"'' + self + ''": must be a name relative
                    to the zone, "@" for the zone, or a whole one with a dot at the
                    end; a star only as the first label'''
                  rule: self.matches('^(@|([*]|[A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)([.][A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)*[.]?)$')
              ttl:
                description: 'TTL in seconds. Default: the zone''s TTL. An RRset uses
                  the lowest TTL of its DNSRecords.'
                format: int64
                maximum: 2147483647
                minimum: 1
                type: integer
              type:
                description: Type of the record.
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
              values:
                description: |-
                  Values use zone file syntax: "192.0.2.1", "10 mail.example.org.", `0 issue "ca.example"`. Names must be fully qualified; the
                  trailing dot is optional. TXT values are plain text without quotes.
                items:
                  maxLength: 4096
                  type: string
                maxItems: 100
                minItems: 1
                type: array
                x-kubernetes-list-type: atomic
              zone:
                description: Zone references the DNSZone. If omitted, the record belongs
                  to every zone whose recordsFrom selects it.
                properties:
                  name:
                    description: Name of the DNSZone.
                    maxLength: 253
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''": must be the name of
                        an object: lower case letters, digits, dots and dashes'''
                      rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                  namespace:
                    description: 'Namespace of the DNSZone. Default: this object''s
                      namespace.'
                    maxLength: 63
                    type: string
                    x-kubernetes-validations:
                    - messageExpression: '''"'' + self + ''": must be the name of
                        a namespace'''
                      rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                required:
                - name
                type: object
            required:
            - name
            - type
            - values
            type: object
            x-kubernetes-validations:
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !(isIP(v) && ip(v).family()
                == 4))[0] + ''": must be an IPv4 address, for example 192.0.2.1'''
              rule: '!(self.type == ''A'') || self.values.all(v, isIP(v) && ip(v).family()
                == 4)'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !(isIP(v) && ip(v).family()
                == 6))[0] + ''": must be an IPv6 address, for example 2001:db8::1'''
              rule: '!(self.type == ''AAAA'') || self.values.all(v, isIP(v) && ip(v).family()
                == 6)'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, v.matches(''(^| )[0-9]+[.][0-9]+[.][0-9]+[.][0-9]+[.]?$'')
                || v.contains('':''))[0] + ''": a record of type '' + self.type +
                '' points to a name, never to an address: must be the name of an A
                or AAAA record'''
              rule: '!(self.type in [''CNAME'', ''NS'', ''PTR'', ''MX'', ''SRV''])
                || !self.values.exists(v, v.matches(''(^| )[0-9]+[.][0-9]+[.][0-9]+[.][0-9]+[.]?$'')
                || v.contains('':''))'
            - fieldPath: .values
              message: 'several values: must be one, because a CNAME has one value
                (RFC 1034 §3.6.2)'
              rule: self.type != 'CNAME' || self.values.size() == 1
            - fieldPath: .name
              messageExpression: '''"@": must be A or AAAA, because a CNAME cannot
                have other records at its name, and the zone has SOA and NS records
                there (RFC 1034 §3.6.2)'''
              rule: self.type != 'CNAME' || self.name != '@'
            - fieldPath: .name
              messageExpression: '''"@": specify the name servers of the zone itself
                in spec.nameServers of the DNSZone'''
              rule: self.type != 'NS' || self.name != '@'
            - fieldPath: .name
              messageExpression: '''"@": the DS records of the zone itself must be
                in its parent zone, beside its NS records there'''
              rule: self.type != 'DS' || self.name != '@'
            - fieldPath: .name
              messageExpression: '''"'' + self.name + ''": must not be a wildcard,
                which cannot be delegated (RFC 4592 §4.2)'''
              rule: '!(self.type in [''NS'', ''DS'']) || !self.name.startsWith(''*'')'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !(self.type == ''PTR''
                && v.contains(r''\'') || v.size() <= 254 && v.matches(''^([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?$'')))[0]
                + ''": must be a complete name, for example host.example.org.'''
              rule: '!(self.type in [''CNAME'', ''NS'', ''PTR'']) || self.values.all(v,
                self.type == ''PTR'' && v.contains(r''\'') || v.size() <= 254 && v.matches(''^([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?$''))'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !(v.matches(''^[0-9]{1,5}
                (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])$'')
                && !v.matches(''^(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4})
                '')))[0] + ''": must be a preference from 0 to 65535 and a complete
                name, for example 10 mail.example.org.'''
              rule: '!(self.type == ''MX'') || self.values.all(v, v.matches(''^[0-9]{1,5}
                (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])$'')
                && !v.matches(''^(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4})
                ''))'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !(v.matches(''^[0-9]{1,5}
                [0-9]{1,5} [0-9]{1,5} (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])$'')
                && !v.matches(''(^| )(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4})
                '')))[0] + ''": must be priority, weight and port from 0 to 65535
                and a complete name, for example 0 5 5060 sip.example.org.'''
              rule: '!(self.type == ''SRV'') || self.values.all(v, v.matches(''^[0-9]{1,5}
                [0-9]{1,5} [0-9]{1,5} (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])$'')
                && !v.matches(''(^| )(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4})
                ''))'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !(v.matches(''^[0-9]{1,5}
                (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])(
                [^ ].*)?$'') && !v.matches(''^(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4})
                '')))[0] + ''": must be a priority from 0 to 65535, a complete name
                or a dot, and parameters, for example 1 . alpn=h2'''
              rule: '!(self.type in [''SVCB'', ''HTTPS'']) || self.values.all(v, v.matches(''^[0-9]{1,5}
                (([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?[.])+([A-Za-z0-9_]([-A-Za-z0-9_/]{0,61}[A-Za-z0-9_])?)?|[.])(
                [^ ].*)?$'') && !v.matches(''^(6553[6-9]|655[4-9][0-9]|65[6-9][0-9][0-9]|6[6-9][0-9]{3}|[7-9][0-9]{4})
                ''))'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !(v.matches(''^[0-9]{1,3}
                [A-Za-z0-9]{1,15} "[^"]*"$'') && !v.matches(''^(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9])
                '')))[0] + ''": must be a flag from 0 to 255, a tag, and a value in
                quotes, for example 0 issue "ca.example"'''
              rule: '!(self.type == ''CAA'') || self.values.all(v, v.matches(''^[0-9]{1,3}
                [A-Za-z0-9]{1,15} "[^"]*"$'') && !v.matches(''^(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9])
                ''))'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !(v.matches(''^[0-9]{1,3}
                [0-9]{1,3} [0-9]{1,3} ([0-9A-Fa-f]{2})+$'') && !v.matches(''(^| )(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9])
                '')))[0] + ''": must be usage, selector and matching type as numbers
                and the data in hex, for example 3 1 1 0123…cdef'''
              rule: '!(self.type == ''TLSA'') || self.values.all(v, v.matches(''^[0-9]{1,3}
                [0-9]{1,3} [0-9]{1,3} ([0-9A-Fa-f]{2})+$'') && !v.matches(''(^| )(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9])
                ''))'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !(v.matches(''^[0-9]{1,3}
                [0-9]{1,3} ([0-9A-Fa-f]{2})+$'') && !v.matches(''(^| )(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9])
                '')))[0] + ''": must be algorithm and fingerprint type as numbers
                and the fingerprint in hex, for example 4 2 0123…cdef'''
              rule: '!(self.type == ''SSHFP'') || self.values.all(v, v.matches(''^[0-9]{1,3}
                [0-9]{1,3} ([0-9A-Fa-f]{2})+$'') && !v.matches(''(^| )(25[6-9]|2[6-9][0-9]|[3-9][0-9][0-9])
                ''))'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !v.matches(''^[0-9]{1,5}
                [0-9]{1,3} (1 [0-9A-Fa-f]{40}|[2356] [0-9A-Fa-f]{64}|4 [0-9A-Fa-f]{96})$''))[0]
                + ''": must be key tag, algorithm and digest type as numbers and a
                digest of that type in hex, for example 12345 13 2 0123…cdef'''
              rule: '!(self.type == ''DS'') || self.values.all(v, v.matches(''^[0-9]{1,5}
                [0-9]{1,3} (1 [0-9A-Fa-f]{40}|[2356] [0-9A-Fa-f]{64}|4 [0-9A-Fa-f]{96})$''))'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !v.matches(''^[0-9]{1,5}
                [0-9]{1,5} ("[^"]*" ){2}".*" [^ ]*[.][^ ]*$''))[0] + ''": must be
                order and preference as numbers, flags, services and expression in
                quotes, and a complete name or a dot, for example 100 10 "u" "E2U+sip"
                "!^.*$!sip:info@example.org!" .'''
              rule: '!(self.type == ''NAPTR'') || self.values.all(v, v.matches(''^[0-9]{1,5}
                [0-9]{1,5} ("[^"]*" ){2}".*" [^ ]*[.][^ ]*$''))'
            - fieldPath: .values
              messageExpression: '''"'' + self.values.filter(v, !(!v.startsWith(''heritage=external-dns,'')
                && !v.startsWith(''"heritage=external-dns,'')))[0] + ''": must not
                be specified, because external-dns marks its own records like this'''
              rule: '!(self.type == ''TXT'') || self.values.all(v, !v.startsWith(''heritage=external-dns,'')
                && !v.startsWith(''"heritage=external-dns,''))'
          status:
            default:
              observedGeneration: 0
            description: Status is the observed state. Its observedGeneration is 0
              until the first reconciliation.
            properties:
              conditions:
                description: 'Conditions: Ready, and Stalled if the spec is invalid.'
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
              fqdn:
                description: FQDN is the full name without a trailing dot. If several
                  zones select the record, the first is used.
                type: string
              observedGeneration:
                description: ObservedGeneration is the generation of the spec that
                  this status describes.
                format: int64
                type: integer
              zone:
                description: Zone is the zone's DNS name.
                type: string
              zones:
                description: Zones lists the record's status in each zone that selects
                  it.
                items:
                  description: RecordZone is a record's status in one zone.
                  properties:
                    fqdn:
                      description: FQDN is the record's full name.
                      type: string
                    message:
                      type: string
                    name:
                      description: Name is the DNSZone, as namespace/name.
                      type: string
                    observedGeneration:
                      description: ObservedGeneration is the generation of the spec
                        that this status describes.
                      format: int64
                      type: integer
                    ready:
                      description: Ready, Reason and Message correspond to the Ready
                        condition.
                      type: boolean
                    reason:
                      type: string
                  required:
                  - name
                  - ready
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
    - jsonPath: .spec.zone.name
    - jsonPath: .spec.type
    served: true
    storage: true
    subresources:
      status: {}
