# The spec of a ValidatingAdmissionPolicy, without the condition that selects corednsconfig's account. The chart and "corednsconfig rights"
# both use it. Roles cannot limit what is in a new pod, Secret or ConfigMap, and each of them could make the account an administrator.
failurePolicy: Fail
matchConstraints:
  resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods, secrets, configmaps]}
    - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments, daemonsets, statefulsets, replicasets]}
    - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [jobs, cronjobs]}
variables:
  - name: kind
    expression: request.kind.kind
  - name: pod
    expression: >-
      variables.kind == 'Pod' ? dyn(object).spec :
      variables.kind == 'CronJob' ? dyn(object).spec.jobTemplate.spec.template.spec : dyn(object).spec.template.spec
  - name: containers
    expression: variables.pod.containers + variables.pod.?initContainers.orValue([])
  - name: volumes
    expression: variables.pod.?volumes.orValue([])
  - name: isTrial
    expression: variables.kind == 'Pod' && request.namespace in ['kube-system', 'openshift-dns']
validations:
  - message: corednsconfig may not give a pod access to its node
    expression: >-
      variables.kind in ['Secret', 'ConfigMap'] ||
      !variables.pod.?hostNetwork.orValue(false) && !variables.pod.?hostPID.orValue(false) && !variables.pod.?hostIPC.orValue(false) &&
      variables.volumes.all(v, !has(v.hostPath)) &&
      variables.containers.all(c,
      !c.?securityContext.?privileged.orValue(false) &&
      c.?securityContext.?capabilities.?add.orValue([]).all(name, name == 'NET_BIND_SERVICE'))
  - message: a trial pod of corednsconfig must have the ServiceAccount coredns, kube-dns, dns or NAME-coredns
    expression: >-
      !variables.isTrial || variables.pod.?serviceAccountName.orValue('').matches('^(dns|kube-dns|(.+-)?coredns)$')
  - message: a trial pod of corednsconfig may not use Secrets or persistent volumes
    expression: >-
      !variables.isTrial ||
      variables.volumes.all(v,
      has(v.configMap) || has(v.emptyDir) || has(v.downwardAPI) ||
      has(v.projected) && v.projected.?sources.orValue([]).all(source, !has(source.secret))) &&
      variables.containers.all(c,
      c.?envFrom.orValue([]).all(from, !has(from.secretRef)) &&
      c.?env.orValue([]).all(variable, !variable.?valueFrom.?secretKeyRef.hasValue()))
  - message: corednsconfig may not create tokens
    expression: >-
      variables.kind != 'Secret' ||
      !(dyn(object).?type.orValue('') in ['kubernetes.io/service-account-token', 'bootstrap.kubernetes.io/token'])
  # Others can grant access, as aws-auth does.
  - message: a ConfigMap that corednsconfig creates in kube-system must have dns in its name
    expression: variables.kind != 'ConfigMap' || request.namespace != 'kube-system' || object.metadata.name.contains('dns')
