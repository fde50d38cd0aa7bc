# Constraints on the values in values.yaml, by path, as keywords of JSON Schema. make generate writes values.schema.json from both files.
# The keyword kubernetes names a type of the Kubernetes API, or a list of that type.
global.imagePullSecrets: {type: [array, object, string, "null"], items: {type: [object, string]}}
global.spokednsRegistry: {pattern: "^([^:/@\\s]+(:[0-9]+)?(/[^:@\\s]*)?)?$"}
webhook: {type: object}
ipcontroller: {type: object}
corednsconfig: {type: object}
zonecontroller: {type: object}
centralDNS: {type: object}
publicDNS: {type: object}
internalDNS: {type: object}
