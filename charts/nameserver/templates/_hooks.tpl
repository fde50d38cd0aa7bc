{{- /* What the hooks of all charts have in common. Edit this file in the chart webhook: make generate copies it to the other charts. */ -}}

{{- /*
"true" if Helm's own command installs the release, so that a user reads its output. Argo CD only renders the chart, and cannot read the
cluster. Flux and other programs embed Helm, and lack the commit that each release of the command has. A wrong answer would crash Flux, so a
HelmRelease also counts, although none is visible if Flux runs in another cluster.
*/ -}}
{{- define "nameserver.isHelmCommand" -}}
{{- $isCommand := and .Capabilities.HelmVersion.GitCommit (lookup "v1" "Secret" .Release.Namespace "") -}}
{{- if and $isCommand (.Capabilities.APIVersions.Has "helm.toolkit.fluxcd.io/v2/HelmRelease") -}}
{{- range (lookup "helm.toolkit.fluxcd.io/v2" "HelmRelease" .Release.Namespace "").items -}}
{{- $isCommand = and $isCommand (ne (dig "spec" "releaseName" .metadata.name .) $.Release.Name) -}}
{{- end -}}
{{- end -}}
{{- if $isCommand -}}true{{- end -}}
{{- end }}

{{- /*
How a user learns why a hook has failed, as JSON: include "nameserver.hookReport" (list . "hook-failed"). The second argument is when Helm's
command prints the log. Flux crashes if a hook asks for that (fluxcd/helm-controller#1562).

  annotations  of the hook
  keptFor      seconds for which a failed Job is kept for its log. Flux and Argo CD also fail on a Friday evening.
*/ -}}
{{- define "nameserver.hookReport" -}}
{{- if include "nameserver.isHelmCommand" (first .) -}}
{{- dict "annotations" (dict "helm.sh/hook-output-log-policy" (last .)) "keptFor" 3600 | toJson -}}
{{- else -}}
{{- dict "annotations" dict "keptFor" (mul 4 86400) | toJson -}}
{{- end -}}
{{- end }}

{{- /* The priority class of a hook that can run without the release's objects, given that of the other pods. A system class needs the
release's ResourceQuota. */ -}}
{{- define "nameserver.hookPriority" -}}
{{- if and . (not (hasPrefix "system-" .)) -}}{{ . }}{{- end -}}
{{- end }}

{{- /*
The NetworkPolicy with which a Job works in a namespace that denies all traffic by default. It takes a dictionary:

  metadata  of the policy: its name, namespace and labels
  pods      the labels of the Job's pods
  hooks     when the Job runs, if it is a hook. The policy only exists meanwhile.
  egress    the rules. By default, they allow everything, because the addresses and ports of the API server and of DNS are unknown.
*/ -}}
{{- define "nameserver.jobPolicy" -}}
{{- $metadata := pick .metadata "name" "namespace" "labels" -}}
{{- with .hooks -}}
{{- $_ := set $metadata "annotations" (dict "helm.sh/hook" . "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded") -}}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ toJson .pods }}
  policyTypes: [Egress]
  egress: {{ toJson (.egress | default (list dict)) }}
{{- end }}
