{{- /*
Replaces the abbreviations in the values with what they stand for, so that all other templates read only config, secrets, providers and
externalDNS. Every file of this chart calls it first, and only the first call has an effect. It adds these entries to the chart's context:

  .coreDNS       zones and forward of the view with backend coredns; empty without one
  .dryRunCauses  the values that ask for a dry run, as text; empty without one
*/ -}}
{{- define "webhook.expand" -}}
{{- if not (hasKey . "coreDNS") -}}
{{- include "webhook.rejectMisplaced" . -}}
{{- $_ := set .Values "config" (deepCopy (.Values.config | default dict)) -}}
{{- $_ := set .Values "externalDNS" (deepCopy .Values.externalDNS) -}}
{{- include "webhook.omitReplacedProviders" . -}}
{{- $_ := set . "coreDNS" dict -}}
{{- $hasDefault := include "webhook.addDefaultView" . -}}
{{- include "webhook.expandDryRun" . -}}
{{- $count := 0 -}}
{{- $isMap := kindIs "map" .Values.config.views -}}
{{- range $key, $view := .Values.config.views -}}
{{- if kindIs "map" $view -}}
{{- $count = add1 $count -}}
{{- $path := printf (ternary "config.views.%v" "config.views[%v]" $isMap) $key -}}
{{- $at := ternary "" (print $path ".") (and (not (empty $hasDefault)) (eq (toString $key) "default")) -}}
{{- include "webhook.omitReplacedBackend" $view -}}
{{- include "webhook.inherit" (dict "root" $ "view" $view) -}}
{{- include "webhook.checkView" (dict "root" $ "view" $view "at" $at "path" $path) -}}
{{- include "webhook.expandCoreDNS" (dict "root" $ "view" $view "at" $at) -}}
{{- include "webhook.expandCloudflare" (dict "root" $ "view" $view "at" $at) -}}
{{- include "webhook.expandSecretName" (dict "root" $ "view" $view "at" $at) -}}
{{- end -}}
{{- end -}}
{{- include "webhook.limitProviders" . -}}
{{- include "webhook.movePihole" . -}}
{{- if and .coreDNS (eq $count 1) -}}
{{- /* Nobody else writes these zones, and each new pod builds them again. So they need no unique owner. */ -}}
{{- $_ := set .Values.externalDNS "txtOwnerId" (.Values.externalDNS.txtOwnerId | default .Release.Name) -}}
{{- else if eq .Values.externalDNS.registry "noop" -}}
{{- /* Without ownership records, sync deletes the records of others, too. */ -}}
{{- $_ := set .Values.externalDNS "policy" (.Values.externalDNS.policy | default "upsert-only") -}}
{{- end -}}
{{- $_ := set .Values.externalDNS "policy" (.Values.externalDNS.policy | default "sync") -}}
{{- end -}}
{{- end }}

{{- /* Removes the backend that a later values file has set to null. If it is the only one, null means that it has no settings. */ -}}
{{- define "webhook.omitReplacedBackend" -}}
{{- $backend := .backend -}}
{{- if kindIs "map" $backend -}}
{{- range $kind := keys $backend | sortAlpha -}}
{{- if and (gt (len $backend) 1) (kindIs "invalid" (get $backend $kind)) -}}{{- $_ := unset $backend $kind -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* Replaces a backend's secretName with the setting for the file of its credential, and mounts the Secret. */ -}}
{{- define "webhook.expandSecretName" -}}
{{- /* For each backend: the key in the Secret, the section of the setting, and the setting. */ -}}
{{- $files := dict
  "azuredns" (list "clientSecret" "auth" "clientSecretFile") "chain" (list "password" "" "passwordFile")
  "clouddns" (list "key.json" "" "credentialsFile") "etcd" (list "password" "" "passwordFile")
  "gandi" (list "token" "" "personalAccessTokenFile") "rfc2136" (list "secret" "tsig" "secretFile")
  "route53" (list "secretKey" "" "secretKeyFile") -}}
{{- range $kind, $settings := .view.backend -}}
{{- if and (kindIs "map" $settings) (hasKey $files $kind) (hasKey $settings "secretName") -}}
{{- $name := toString $settings.secretName -}}
{{- $at := printf "%sbackend.%s.secretName" $.at $kind -}}
{{- $key := index (get $files $kind) 0 -}}
{{- include "webhook.checkSecretName" (dict "at" $at "name" $name "key" $key) -}}
{{- $section := index (get $files $kind) 1 -}}
{{- $setting := index (get $files $kind) 2 -}}
{{- $holder := $settings -}}
{{- if $section -}}
{{- $holder = get $settings $section | default dict -}}
{{- $_ := set $settings $section $holder -}}
{{- end -}}
{{- if get $holder $setting -}}
{{- fail (printf "%s: %q: must not be combined with %s" $at $name (compact (list $section $setting) | join ".")) -}}
{{- end -}}
{{- $secret := dict "secretName" $name "mountPath" (print "/etc/spokedns-secrets/" $name) -}}
{{- $_ := set $holder $setting (print $secret.mountPath "/" $key) -}}
{{- $_ := unset $settings "secretName" -}}
{{- $_ := set $.root.Values "secrets" (append ($.root.Values.secrets | default list) $secret | uniq) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* Fails unless .name can be the name of a Secret. The message lacks the value, which may be the credential itself. */ -}}
{{- define "webhook.checkSecretName" -}}
{{- if not (regexMatch "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$" (toString .name)) -}}
{{- fail (printf "%s: must be the name of a Secret in the release's namespace that has the key %s" .at .key) -}}
{{- end -}}
{{- end }}

{{- /* Replaces a view's backend cloudflare with chain and external-dns's provider. providers.cloudflare can add to that provider. */ -}}
{{- define "webhook.expandCloudflare" -}}
{{- if and (kindIs "map" .view.backend) (hasKey .view.backend "cloudflare") -}}
{{- $at := print .at "backend.cloudflare" -}}
{{- range omit .view.backend "cloudflare" | keys | sortAlpha -}}
{{- fail (printf "%s: must not be combined with backend.%s; set one of them to null" $at .) -}}
{{- end -}}
{{- $settings := ternary .view.backend.cloudflare dict (kindIs "map" .view.backend.cloudflare) -}}
{{- range omit $settings "secretName" "cache" "timeout" | keys | sortAlpha -}}
{{- fail (printf "%s.%s: must be secretName, cache or timeout; put the provider's flags, such as --cloudflare-proxied, into providers.cloudflare.args" $at .) -}}
{{- end -}}
{{- include "webhook.checkSecretName" (dict "at" (print $at ".secretName") "name" $settings.secretName "key" "token") -}}
{{- $providers := deepCopy (.root.Values.providers | default dict) -}}
{{- $provider := $providers.cloudflare | default dict -}}
{{- $token := dict "name" "CF_API_TOKEN" "valueFrom" (dict "secretKeyRef" (dict "name" (toString $settings.secretName) "key" "token")) -}}
{{- range without ($provider.env | default list) $token -}}
{{- if eq .name $token.name -}}
{{- fail (printf "%s.secretName: %q: must be the only token for Cloudflare, but another view or providers.cloudflare.env has one, too" $at $settings.secretName) -}}
{{- end -}}
{{- end -}}
{{- $args := concat ($provider.args | default list) (include "webhook.domainFilters" .view.zones | fromJsonArray) -}}
{{- $_ := set (set $provider "args" (uniq $args)) "env" (append ($provider.env | default list) $token | uniq) -}}
{{- $_ := set .root.Values "providers" (set $providers "cloudflare" $provider) -}}
{{- $_ := set (unset .view.backend "cloudflare") "chain" (set (omit $settings "secretName") "provider" "cloudflare") -}}
{{- end -}}
{{- end }}
