{{- /* What the pods of all charts have in common. Edit this file in the chart webhook: make generate copies it to the other charts. */ -}}

{{- /* The chart's pull secrets and the global ones, as a JSON list. Parent charts also give the global ones as plain names. */ -}}
{{- define "zonecontroller.pullSecrets" -}}
{{- $secrets := .Values.imagePullSecrets | default list -}}
{{- with and .Values.global .Values.global.imagePullSecrets -}}
{{- range ternary . (list .) (kindIs "slice" .) | compact -}}
{{- $secrets = append $secrets (ternary . (dict "name" (toString .)) (kindIs "map" .)) -}}
{{- end -}}
{{- end -}}
{{- uniq $secrets | toJson -}}
{{- end }}

{{- /* podLabels, with the labels that keep a pod out of Istio unless the values select it. A classic sidecar starts after the containers
that wait for it, ambient mode is blocked by the NetworkPolicies, and the Jobs and the clients of a name server have no mutual TLS. */ -}}
{{- define "zonecontroller.podLabels" -}}
{{- $labels := merge (dict) (.Values.podLabels | default dict) -}}
{{- $own := merge (dict) $labels (get .Values "podAnnotations" | default dict) -}}
{{- if not (or (hasKey $own "sidecar.istio.io/inject") (hasKey $own "istio.io/rev")) -}}
{{- $_ := set $labels "sidecar.istio.io/inject" "false" -}}
{{- end -}}
{{- toYaml (merge $labels (dict "istio.io/dataplane-mode" "none")) -}}
{{- end }}

{{- /* The same for the pod of a Job. It never gets a sidecar, with which it would not complete. */ -}}
{{- define "zonecontroller.jobLabels" -}}
{{- toYaml (set (include "zonecontroller.podLabels" . | fromYaml) "sidecar.istio.io/inject" "false") -}}
{{- end }}

{{- /* GKE only admits pods of a system priority class beside a quota for that class. This one limits nothing. The arguments are the chart's
context and its labels. */ -}}
{{- define "zonecontroller.priorityQuota" -}}
{{- $ := first . -}}
{{- if hasPrefix "system-" (toString $.Values.priorityClassName) -}}
apiVersion: v1
kind: ResourceQuota
metadata:
  name: {{ include "zonecontroller.fullname" $ }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- last . | nindent 4 }}
spec:
  hard: {pods: 1G}
  scopeSelector:
    matchExpressions:
      - {scopeName: PriorityClass, operator: In, values: [{{ $.Values.priorityClassName | quote }}]}
{{- end -}}
{{- end }}

{{- /* Annotations, plus the one with which the cluster autoscaler removes a node despite an emptyDir. The arguments are the annotations and
the name of that volume. */ -}}
{{- define "zonecontroller.evictable" -}}
{{- $key := "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" -}}
{{- $annotations := merge (dict) (first . | default dict) -}}
{{- toYaml (set $annotations $key (list (get $annotations $key) (last .) | compact | join ",")) -}}
{{- end }}

{{- /* A PodDisruptionBudget. The arguments are the chart's context, the name, the labels, and the labels that select the pods. */ -}}
{{- define "zonecontroller.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ index . 1 }}
  namespace: {{ (first .).Release.Namespace | toYaml }}
  labels:
    {{- index . 2 | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- last . | nindent 6 }}
{{- end }}

{{- /* "true" if the cluster is known to have one node for pods, which a PodDisruptionBudget would keep from being drained. EKS and GKE add a node
instead. Helm fails if it may not list nodes, so a chart that is installed alone, as by a tenant or by corednsconfig, does not try. */ -}}
{{- define "zonecontroller.hasSingleNode" -}}
{{- if and (contains "spokedns/charts/" .Template.BasePath) (not (regexMatch "eks|gke" .Capabilities.KubeVersion.Version)) -}}
{{- $nodes := (lookup "v1" "Node" "" "").items | default list -}}
{{- $workers := 0 -}}
{{- range $nodes -}}
{{- if not (contains "node-role.kubernetes.io/control-plane" (toJson (dig "spec" "taints" list .))) }}{{ $workers = add1 $workers }}{{ end -}}
{{- end -}}
{{- if or (eq (len $nodes) 1) (eq (int $workers) 1) -}}true{{- end -}}
{{- end -}}
{{- end }}
