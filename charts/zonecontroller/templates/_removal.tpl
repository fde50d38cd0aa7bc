{{- /*
The hook that prepares the removal of corednsconfig or zonecontroller (docs/design/installers.md). Edit this file in the chart
zonecontroller: make generate copies it to the charts corednsconfig and spokedns. Its templates take a dictionary:

  root            the chart's context
  program         corednsconfig or zonecontroller
  name            the name of its Deployment
  pod             the template of its pods, from which the Job gets its image and its settings
  createsRoles    its value rbac.create
  createsAccount  its value serviceAccount.create
  createsPolicy   its value networkPolicy.enabled
  hooks           when the Job runs
  env             further variables
  names           for corednsconfig, the DNSForwardings to delete
  patience        for corednsconfig, its value removal.patience
*/ -}}

{{- /* The program's objects that belong to the release and have a finalizer, as JSON: their kinds, names and deletionTimestamps. */ -}}
{{- define "zonecontroller.finalized" -}}
{{- $root := .root -}}
{{- $isZones := eq .program "zonecontroller" -}}
{{- $found := list -}}
{{- range $kind := ternary (list "DNSZone" "DNSServer") (list "DNSForwarding") $isZones -}}
{{- if $root.Capabilities.APIVersions.Has (print "dns.spokedns.io/v1alpha1/" $kind) -}}
{{- range (lookup "dns.spokedns.io/v1alpha1" $kind (ternary $root.Release.Namespace "" $isZones) "").items -}}
{{- $owner := .metadata.annotations | default dict -}}
{{- $isOwn := and (eq (get $owner "meta.helm.sh/release-name") $root.Release.Name) (eq (get $owner "meta.helm.sh/release-namespace") $root.Release.Namespace) -}}
{{- if and $isOwn .metadata.finalizers -}}{{- $found = append $found (set (pick .metadata "name" "deletionTimestamp") "kind" $kind) -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $found -}}
{{- end }}

{{- /* The hooks in the program's own chart. A rollback can remove the controller together with its objects, which then stay in deletion.
The next controller would take that for an intended deletion, so the Job removes their finalizers before it is installed. */ -}}
{{- define "zonecontroller.removalHooks" -}}
{{- $abandoned := list -}}
{{- if not (lookup "apps/v1" "Deployment" .root.Release.Namespace .name) -}}
{{- range include "zonecontroller.finalized" . | fromJsonArray -}}
{{- if .deletionTimestamp -}}{{- $abandoned = append $abandoned (printf "%s/%s" (lower .kind) .name) -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- if and $abandoned .createsAccount (not .createsRoles) -}}
{{- /* The user's roles belong to an account that only this revision creates. */ -}}
{{- $command := printf `kubectl -n %s patch %s --type=merge --patch='{"metadata": {"finalizers": null}}'` .root.Release.Namespace (join " " $abandoned) -}}
{{- fail (printf "objects of a removed %s are still being deleted, and a new one would remove their names from DNS. First run: %s" .program $command) -}}
{{- end -}}
{{- if $abandoned }}pre-install,pre-upgrade,{{ end }}pre-delete
{{- end }}

{{- /* The Job. It has its own permissions, because a release whose check has failed has none, and could otherwise not be uninstalled. */ -}}
{{- define "zonecontroller.removal" -}}
{{- $name := print .name "-removal" -}}
{{- $namespace := .root.Release.Namespace -}}
{{- $controller := first .pod.spec.containers -}}
{{- $flags := dict -}}
{{- range $controller.args -}}
{{- $flag := splitn "=" 2 (toString .) -}}
{{- $_ := set $flags $flag._0 $flag._1 -}}
{{- end -}}
{{- $lease := get $flags "--lease" -}}
{{- $args := list (print "--log-level=" (get $flags "--log-level")) (print "--log-format=" (get $flags "--log-format")) -}}
{{- $env := concat $controller.env (.env | default list) -}}
{{- $ownRules := list
  (dict "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") "verbs" (list "create"))
  (dict "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") "resourceNames" (list $lease) "verbs" (list "get" "update")) -}}
{{- $rule := dict "apiGroups" (list "dns.spokedns.io") "verbs" (list "get" "list" "patch") -}}
{{- $rules := list $rule -}}
{{- if eq .program "zonecontroller" -}}
{{- $args = concat (list "retire" (print "--lease=" $lease)) $args -}}
{{- $_ := set $rule "resources" (list "dnszones" "dnsservers") -}}
{{- else -}}
{{- $args = concat (list "remove" (print "--patience=" .patience)) $args .names -}}
{{- $_ := set $rule "resources" (list "dnsforwardings") -}}
{{- with .names -}}{{- $rules = append $rules (merge (dict "resourceNames" . "verbs" (list "delete")) $rule) -}}{{- end -}}
{{- $succeeded := print .name "-succeeded" -}}
{{- $ownRules = append $ownRules (dict "apiGroups" (list "") "resources" (list "configmaps") "resourceNames" (list $succeeded) "verbs" (list "delete")) -}}
{{- $env = concat $env (list (dict "name" "LEASE" "value" $lease) (dict "name" "SUCCEEDED_CONFIG_MAP" "value" $succeeded)
  (dict "name" "SUCCEEDED_ID" "valueFrom" (dict "configMapKeyRef" (dict "name" $succeeded "key" "id" "optional" true)))) -}}
{{- end -}}

{{- $labels := pick .pod.metadata.labels "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/version"
  "app.kubernetes.io/part-of" "app.kubernetes.io/managed-by" "helm.sh/chart" -}}
{{- /* The weight is above those of the checks, which can still refuse an upgrade. */ -}}
{{- $hook := dict "helm.sh/hook" .hooks "helm.sh/hook-weight" "9" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
{{- $metadata := dict "name" $name "namespace" $namespace "labels" $labels "annotations" $hook -}}
{{- $account := .pod.spec.serviceAccountName -}}
{{- if .createsRoles -}}
{{- if .createsAccount }}
{{- $account = $name }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{ toJson $metadata }}
{{- end }}
{{- range $kind, $granted := dict "Role" $ownRules "ClusterRole" $rules }}
{{- $own := ternary $metadata (set (omit $metadata "namespace") "name" (print $namespace ":" $name)) (eq $kind "Role") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata: {{ toJson $own }}
rules: {{ toJson $granted }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{ toJson $own }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $own.name | quote }}}
subjects:
  - {kind: ServiceAccount, name: {{ $account | quote }}, namespace: {{ $namespace | quote }}}
{{- end }}
{{- end }}
{{- $pods := dict "app.kubernetes.io/name" (print .program "-removal") "app.kubernetes.io/instance" .root.Release.Name }}
{{- if .createsPolicy }}
{{- include "zonecontroller.jobPolicy" (dict "metadata" $metadata "pods" $pods "hooks" .hooks) }}
{{- end }}
{{- $_ := set $hook "helm.sh/hook-weight" "10" }}
---
apiVersion: batch/v1
kind: Job
metadata: {{ toJson $metadata }}
spec:
  backoffLimit: 0
  template:
    metadata:
      # With a sidecar, the Job would not complete.
      annotations: {sidecar.istio.io/inject: "false", linkerd.io/inject: disabled}
      labels:
        {{- toYaml (merge (dict "sidecar.istio.io/inject" "false") $pods (omit .pod.metadata.labels "pod-template-hash")) | nindent 8 }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $account | quote }}
      {{- pick .pod.spec "enableServiceLinks" "securityContext" "imagePullSecrets" "nodeSelector" "tolerations" | toYaml | nindent 6 }}
      {{- with include "zonecontroller.hookPriority" .pod.spec.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      containers:
        - {{ pick $controller "name" "image" "imagePullPolicy" "securityContext" "resources" | toYaml | nindent 10 | trim }}
          args: {{ toJson $args }}
          env: {{ toJson $env }}
          terminationMessagePolicy: FallbackToLogsOnError
{{- end }}
