{{- /*
An upgrade that turns a controller off runs no pre-delete hook, and would leave its objects in deletion. So the same Job runs before such an
upgrade. The controller's chart is not loaded, so the Job is made from the pods that run, or from a Deployment that is scaled to zero.
If the pods cannot start, the Job could not either, and would fail the upgrade.
*/ -}}
{{- range $program, $kind := dict "corednsconfig" "DNSForwarding" "zonecontroller" "DNSZone" }}
{{- $values := get $.Values $program | default dict }}
{{- $hasCRD := $.Capabilities.APIVersions.Has (print "dns.spokedns.io/v1alpha1/" $kind) }}
{{- if and $.Release.IsUpgrade $hasCRD (not (get $.Values.install $program)) (dig "removal" "enabled" true $values) }}
{{- $job := dict "root" $ "program" $program "hooks" "pre-upgrade" "names" list "patience" (dig "removal" "patience" "10m" $values) }}
{{- $_ := set (set $job "createsRoles" (dig "rbac" "create" true $values)) "createsAccount" (dig "serviceAccount" "create" true $values) }}
{{- $_ := set $job "createsPolicy" (dig "networkPolicy" "enabled" true $values) }}
{{- $isStopped := false }}
{{- range $kind := list "Deployment" "ReplicaSet" }}
{{- range (lookup "apps/v1" $kind $.Release.Namespace "").items }}
{{- $labels := .metadata.labels | default dict }}
{{- if and (eq (get $labels "app.kubernetes.io/name") (print "spokedns-" $program)) (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) }}
{{- if eq $kind "Deployment" }}
{{- $isStopped = not .spec.replicas }}
{{- $_ := set (set $job "name" .metadata.name) "pod" (and $isStopped .spec.template) }}
{{- else if and $job.name (dig "status" "availableReplicas" 0 .) }}
{{- $_ := set $job "pod" .spec.template }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if $job.pod }}
{{- if eq $program "corednsconfig" }}
{{- range include "spokedns.finalized" $job | fromJsonArray }}{{ $_ := set $job "names" (append $job.names .name) }}{{ end }}
{{- /* An unreachable cluster must not use up the upgrade's timeout, which is five minutes by default. */ -}}
{{- $_ := set $job "env" (list (dict "name" "ORPHAN_AFTER" "value" "1m")) }}
{{- if $isStopped }}{{/* Nobody would remove the rules. No revision has this ID, so the Job only removes the finalizers. */}}
{{- $_ := set $job "env" (list (dict "name" "REVISION_ID" "value" "stopped")) }}
{{- end }}
{{- end }}
{{- if or $job.names (eq $program "zonecontroller") }}
{{- include "spokedns.removal" $job }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
