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
              former:
                description: Former is true if the name was published for the object,
                  which is gone or no longer requests it.
                type: boolean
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
                      description: Records are the answer, if the view publishes the
                        name for this object.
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
                description: Why explains a name that is not published, or is doubtful.
                type: string
            required:
            - since
            - state
            - stateText
            type: object
        required:
        - spec
        - status
        type: object
    served: true
    storage: true
    subresources: {}
