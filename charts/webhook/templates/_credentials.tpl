{{- /* Prints "true" if .value is or contains a credential. The expressions are those of internal/secret/credentials.go. */ -}}
{{- define "webhook.isCredential" -}}
{{- $names := `(?:password|passwd|passphrase|secret|token|(?:api|secret|private|access|auth|aes)[-_]?key|[-_]pass|[-_]pat)` -}}
{{- $inURL := `(://)[^/\s"]+(@)|([?&][\w-]*(?:NAMES|key|auth|sig|signature)=)[^&\s"]+|(://(?:hooks\.[^/\s]+|[^\s"]+/(?:web)?hooks?)/)[\w/-]*\w{12}[\w/-]*` -}}
{{- $inCommand := `((?:^|[\s"'])(?:-[\w.-]*NAMES[=\s]|\w*NAMES=|[\w-]*(?:authorization|-api-key|-token):)\s*)\S` -}}
{{- $inValue := print "(?i)" $inURL "|" $inCommand | replace "NAMES" $names -}}
{{- if and .value (or (regexMatch (print "(?i)" $names "$") (toString .name)) (regexMatch $inValue (toString .value))) -}}true{{- end -}}
{{- end }}

{{- /* Warns of the credentials in .value, which is the setting .name at the path .at of the configuration. */ -}}
{{- define "webhook.exposedSettings" -}}
{{- if kindIs "map" .value -}}
{{- range $key, $value := .value -}}
{{- include "webhook.exposedSettings" (dict "root" $.root "at" (print $.at "." $key) "name" $key "value" $value) -}}
{{- end -}}
{{- else if include "webhook.isCredential" . }}
WARNING: {{ .at }} has a credential, and every user with access to ConfigMaps can read it in {{ include "webhook.fullname" .root }}.
{{- if include "webhook.isCredential" (dict "name" .name "value" "any") }}
Put it into a Secret, mount that with the value secrets, and set {{ .at }}File to the file instead.
{{- end -}}
{{- end -}}
{{- end }}

{{- /* Warns of the credentials in the arguments and variables of .container, at the path .at of the values. With .showsArgs, the
container is external-dns, whose page /debug/vars also shows what Kubernetes inserts for $(NAME). */ -}}
{{- define "webhook.exposedInContainer" -}}
{{- $reference := `\$[({]?[A-Z_a-z]\w*[)}]?` -}}
{{- $found := list -}}
{{- range $key := list "command" "args" "extraArgs" -}}
{{- $line := get $.container $key | default list | join " " -}}
{{- if not $.showsArgs -}}
{{- $line = regexReplaceAll (print `(-[\w.-]+\s+["']?|\S*)` $reference `\S*`) $line "" -}}
{{- end -}}
{{- if include "webhook.isCredential" (dict "name" "" "value" $line) -}}
{{- $found = append $found $key -}}
{{- end -}}
{{- end -}}
{{- range $i, $variable := .container.env -}}
{{- if and (include "webhook.isCredential" $variable) (not (contains "$(" (toString $variable.value))) -}}
{{- $found = append $found (printf "env[%d]" $i) -}}
{{- end -}}
{{- end -}}
{{- range $found }}
WARNING: {{ $.at }}.{{ . }} has a credential, and every user with access to
{{- if and $.showsArgs (not (hasPrefix "env" .)) }} external-dns's metrics port can read it at /debug/vars.
Remove the flag, and set its variable EXTERNAL_DNS_… in {{ $.at }}.env with valueFrom.secretKeyRef.
{{- else }} Pods can read it.
Put it into a Secret, and set a variable in {{ $.at }}.env with valueFrom.secretKeyRef instead.
{{- end -}}
{{- end -}}
{{- end }}

{{- /* Warns of credentials in the values. */ -}}
{{- define "webhook.exposed" -}}
{{- range $i, $view := (.Values.config).views -}}
{{- include "webhook.exposedSettings" (dict "root" $ "at" (printf "config.views[%v].backend" $i) "name" "" "value" ($view).backend) -}}
{{- end -}}
{{- include "webhook.exposedSettings" (dict "root" $ "at" "config.targets" "name" "" "value" (.Values.config).targets) -}}
{{- include "webhook.exposedInContainer" (dict "at" "webhook" "container" (dict "extraArgs" .Values.webhook.extraArgs "env" .Values.webhook.env)) -}}
{{- include "webhook.exposedInContainer" (dict "at" "externalDNS" "container" (dict "extraArgs" .Values.externalDNS.extraArgs "env" .Values.externalDNS.env) "showsArgs" true) -}}
{{- range $name, $provider := .Values.providers -}}
{{- include "webhook.exposedInContainer" (dict "at" (print "providers." $name) "container" ($provider | default dict)) -}}
{{- end -}}
{{- range $i, $container := .Values.extraContainers -}}
{{- include "webhook.exposedInContainer" (dict "at" (printf "extraContainers[%d]" $i) "container" $container) -}}
{{- end -}}
{{- end }}

{{- /* Has a line for each key of a Secret that a variable requires, and that .existing lacks. .own names the Secrets of the release. */ -}}
{{- define "webhook.missingSecretKeys" -}}
{{- $values := .root.Values -}}
{{- $data := dict -}}
{{- range .existing -}}{{- $_ := set $data .metadata.name (.data | default dict) -}}{{- end -}}
{{- range concat (list $values.webhook $values.externalDNS) (values ($values.providers | default dict)) -}}
{{- range (.).env -}}
{{- with (.valueFrom).secretKeyRef -}}
{{- if not (or .optional (has .name $.own) (hasKey (get $data .name | default dict) .key)) -}}
WARNING: Secret {{ .name }} with the key {{ .key }} does not exist: create it, unless this release does. The pod only starts when it exists.
{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}
