{{- /* What the pods of all charts have in common. Edit this file in the chart webhook: make generate copies it to the other charts. */ -}}

{{- /* The chart's pull secrets and the global ones, as a JSON list. Parent charts also give the global ones as plain names. */ -}}
{{- define "webhook.pullSecrets" -}}
{{- $secrets := .Values.imagePullSecrets | default list -}}
{{- with and .Values.global .Values.global.imagePullSecrets -}}
{{- range ternary . (list .) (kindIs "slice" .) | compact -}}
{{- $secrets = append $secrets (ternary . (dict "name" (toString .)) (kindIs "map" .)) -}}
{{- end -}}
{{- end -}}
{{- uniq $secrets | toJson -}}
{{- end }}
