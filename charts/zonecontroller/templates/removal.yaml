{{- if .Values.removal.enabled }}
{{- /* Removes the finalizers before the controller is removed: otherwise the objects could not be deleted. DNS is unchanged. */ -}}
{{- $deployment := include (print .Template.BasePath "/deployment.yaml") . | fromYaml }}
{{- $job := dict "root" . "program" "zonecontroller" "values" .Values.AsMap "name" $deployment.metadata.name "pod" $deployment.spec.template }}
{{- include "zonecontroller.removal" (set $job "hooks" (include "zonecontroller.removalHooks" $job)) }}
{{- end }}
