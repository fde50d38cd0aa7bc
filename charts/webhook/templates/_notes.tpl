{{- /* Warns of missing CRDs. Without a source's CRD, external-dns exits, and Kubernetes waits longer before each restart. */ -}}
{{- define "webhook.absent" -}}
{{- with include "webhook.missingCRDs" . }}
WARNING: {{ if $.Release.IsUpgrade }}the new pod cannot start, and the old one continues{{ else }}no name is published{{ end }}, because {{ . }}

Then restart the pod, because Kubernetes may otherwise wait for minutes:

  kubectl -n {{ $.Release.Namespace }} rollout restart deploy/{{ include "webhook.fullname" $ }}
{{- end -}}
{{- end }}

{{- /* Warns of values that have no effect. Earlier releases accept them, so they are not refused. */ -}}
{{- define "webhook.unused" -}}
{{- $backends := dict -}}
{{- $chains := list -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- range $kind, $settings := .backend -}}{{- $_ := set $backends $kind true -}}{{- end -}}
{{- with (.backend).chain -}}{{- $chains = append $chains (.provider | default "url") -}}{{- end -}}
{{- end -}}
{{- $excludes := false -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- $last := last (.rules | default (list dict)) -}}
{{- $excludes = or $excludes (and .customIP (or $last.match (eq (toString ($last.action | default "rewrite")) "rewrite"))) -}}
{{- end -}}
{{- if and (ne (toJson .Values.excludeIngressClasses) `["nginx-internal"]`) .Values.excludeIngressClasses (not $excludes) }}
WARNING: excludeIngressClasses has no effect, because it only exempts classes from the rewrite to customIP. Remove it, and list the classes to publish in publish (docs/policy.md).
{{- end -}}
{{- $static := (get (.Values.config.targets | default dict) "custom-ip" | default dict).static -}}
{{- if and .Values.customIP $static (ne (join "," $static) (join "," .Values.customIP | nospace | splitList "," | compact | join ",")) }}
WARNING: customIP has no effect, because config.targets.custom-ip.static replaces it. Put these addresses into customIP, and remove that setting.
{{- end -}}
{{- range $name, $provider := .Values.providers -}}
{{- if not (or (has $name $chains) (has "url" $chains)) }}
WARNING: providers.{{ $name }} has no effect, because no view has the backend {chain: {provider: {{ $name }}}}.
{{- end -}}
{{- range $.Values.externalDNS.extraArgs -}}
{{- /* The registry dynamodb reads the flags for AWS. */ -}}
{{- if and (hasPrefix (print "--" $name "-") .) (not $provider.image) (ne $name "aws") }}
WARNING: {{ splitList "=" . | first }} has no effect in externalDNS.extraArgs. Move it to providers.{{ $name }}.args.
{{- end -}}
{{- end -}}
{{- end -}}
{{- $mayUseAnyCloud := or (without $chains "cloudflare") .Values.extraContainers .Values.extraVolumes .Values.externalSecrets (has .Values.externalDNS.registry (list "dynamodb" "aws-sd")) -}}
{{- range $cloud, $kind := dict "azure" "azuredns" "aws" "route53" "google" "clouddns" -}}
{{- if and (get $.Values.identity $cloud | default dict | values | compact) (not (hasKey $backends $kind)) (not $mayUseAnyCloud) }}
WARNING: identity.{{ $cloud }} has no effect, because no view has the backend {{ $kind }}.
{{- end -}}
{{- end -}}
{{- if and (not .coreDNS) (omit .Values.coredns.service "type" "ipFamilyPolicy" | values | compact) }}
WARNING: coredns.service has no effect, because no view has the backend coredns.
{{- end -}}
{{- end }}

{{- /* The pod that writes, as an argument of kubectl. */ -}}
{{- define "webhook.writer" -}}
{{- $name := include "webhook.fullname" . -}}
{{- if gt (int .Values.replicas) 1 -}}
$(kubectl -n {{ .Release.Namespace }} get lease {{ $name }} -o jsonpath=pod/{.spec.holderIdentity})
{{- else -}}
deploy/{{ $name }}
{{- end -}}
{{- end }}

{{- /* The end of the notes. */ -}}
{{- define "webhook.doctor" -}}
{{- if .coreDNS }}
{{- include "webhook.dnsNote" (dict "root" . "name" (include "webhook.coreDNSName" .) "values" .Values.coredns.service) }}
{{- end }}
{{- if not .Values.companionOnly }}

Check the installation. The other commands of spokedns run in the same way:

  kubectl -n {{ .Release.Namespace }} exec {{ include "webhook.writer" . }} -c webhook -- /spokedns doctor
{{- end -}}
{{- end }}
