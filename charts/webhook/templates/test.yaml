{{- include "webhook.expand" . -}}
{{- if and .Values.check.enabled (not .Values.companionOnly) }}
{{- /* "helm test" runs doctor in a copy of the webhook's pod, without external-dns and CoreDNS. All other containers become sidecars. */ -}}
{{- $template := (include (print .Template.BasePath "/deployment.yaml") . | fromYaml).spec.template }}
{{- $pod := omit $template.spec "topologySpreadConstraints" }}
{{- $sidecars := list }}
{{- range concat $pod.initContainers $pod.containers }}
{{- if eq .name "webhook" }}
{{- $doctor := pick . "name" "image" "imagePullPolicy" "env" "envFrom" "securityContext" "resources" "volumeMounts" }}
{{- $_ := set $pod "containers" (list (set $doctor "args" (concat (list "doctor" "--write") .args))) }}
{{- else if not (or (eq .name "external-dns") (and $.coreDNS (eq .name "coredns"))) }}
{{- $sidecars = append $sidecars (set . "restartPolicy" "Always") }}
{{- end }}
{{- end }}
{{- $_ := set (set $pod "initContainers" $sidecars) "restartPolicy" "Never" }}
{{- if $sidecars }}
{{- /* Providers ignore SIGTERM. */ -}}
{{- $_ := set $pod "terminationGracePeriodSeconds" 10 }}
{{- end }}
{{- range .Values.extraVolumes }}
{{- if .persistentVolumeClaim }}
{{- /* The volume may only be available on the webhook's node. */ -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "webhook.selector" $ | fromYaml)) }}
{{- $_ := set $pod "affinity" (dict "podAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term))) }}
{{- end }}
{{- end }}
{{- $report := include "webhook.hookReport" (list . "hook-failed") | fromJson }}
# Not a Job, because "helm test --logs" only prints the logs of Pods.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "webhook.fullname" . }}-test
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- toYaml (merge (dict "app.kubernetes.io/name" "spokedns-webhook-check" "sidecar.istio.io/inject" "false") $template.metadata.labels) | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded{{ if $report.annotations }},hook-failed{{ end }}
    {{- with $report.annotations }}{{ toYaml . | nindent 4 }}{{ end }}
    # With a mesh's sidecar, the pod would not complete.
    {{- toYaml (merge (dict "sidecar.istio.io/inject" "false" "linkerd.io/inject" "disabled") $template.metadata.annotations) | nindent 4 }}
spec:
  {{- toYaml $pod | nindent 2 }}
{{- /* It has the name of the pod, because Helm 3 reads the log of a pod for each test hook. */}}
{{- include "webhook.checkPolicy" (list . (print (include "webhook.fullname" .) "-test") "test") }}
{{- end }}
