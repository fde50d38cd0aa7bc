{{- if .Values.removal.enabled }}
{{- /* Removes the finalizers before the controller is removed: otherwise the objects could not be deleted. DNS is unchanged. */ -}}
{{- $deployment := include (print .Template.BasePath "/deployment.yaml") . | fromYaml }}
{{- $job := dict "root" . "program" "zonecontroller" "name" $deployment.metadata.name "pod" $deployment.spec.template }}
{{- $_ := set (set $job "createsRoles" .Values.rbac.create) "createsAccount" .Values.serviceAccount.create }}
{{- $_ := set $job "createsPolicy" .Values.networkPolicy.enabled }}
{{- include "zonecontroller.removal" (set $job "hooks" (include "zonecontroller.removalHooks" $job)) }}
{{- end }}
