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
