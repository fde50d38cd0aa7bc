{{- /* The checksum of the settings that require a new pod. */ -}}
{{- define "webhook.startup" -}}
{{- $config := include "webhook.config" . | fromYaml -}}
{{- $settings := dict "withoutAddress" (not (empty (include "webhook.includesWithoutAddress" .))) -}}
{{- range .Files.Get "files/startup.yaml" | fromYamlArray -}}
{{- $found := include "webhook.valuesAt" (dict "config" $config "path" .path) | fromJsonArray -}}
{{- if .onlyUse -}}
{{- /* An empty mapping turns zonesFrom on, but not namespaceLabels, so it differs from both no value and any other. */ -}}
{{- $found = list (not (empty (compact $found))) (has dict $found) -}}
{{- end -}}
{{- $_ := set $settings .path $found -}}
{{- end -}}
{{- toJson $settings | sha256sum | trunc 16 -}}
{{- end }}

{{- /* The values at a path such as views[].zones, as a JSON list. A missing value is null. A key without a value is an empty text. */ -}}
{{- define "webhook.valuesAt" -}}
{{- $found := list .config -}}
{{- range $step := splitList "." .path -}}
{{- $key := trimSuffix "[]" $step -}}
{{- $below := list -}}
{{- range $found -}}
{{- $holder := ternary . dict (kindIs "map" .) -}}
{{- $value := index $holder $key -}}
{{- if and (hasSuffix "[]" $step) (kindIs "slice" $value) -}}
{{- $below = concat $below $value -}}
{{- else if and (hasKey $holder $key) (kindIs "invalid" $value) -}}
{{- $below = append $below "" -}}
{{- else -}}
{{- $below = append $below $value -}}
{{- end -}}
{{- end -}}
{{- $found = $below -}}
{{- end -}}
{{- toJson $found -}}
{{- end }}

{{- /* The checksum of the Secrets and ConfigMaps in extraObjects that a container reads only when it starts, or nothing. */ -}}
{{- define "webhook.startupObjects" -}}
{{- $readers := list .Values.webhook.env .Values.webhook.envFrom .Values.externalDNS.env .Values.externalDNS.txtEncryptSecret -}}
{{- $readers = concat $readers (list .Values.providers .Values.extraContainers) | toJson -}}
{{- $contents := list -}}
{{- range .Values.extraObjects -}}
{{- $object := tpl (toYaml .) $ | fromYaml -}}
{{- if and (has $object.kind (list "Secret" "ConfigMap")) (contains (toJson ($object.metadata).name) $readers) -}}
{{- $contents = append $contents (pick $object "data" "stringData" "binaryData") -}}
{{- end -}}
{{- end -}}
{{- with $contents -}}{{- toJson . | sha256sum | trunc 16 -}}{{- end -}}
{{- end }}
