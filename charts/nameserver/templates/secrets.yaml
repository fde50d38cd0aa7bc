{{- /*
Keys are created once. The Secrets are not part of the release: upgrades and rollbacks do not restore a key that zonecontroller has
replaced, and like volumes, the Secrets are kept when the release is uninstalled.

If Helm can read the cluster, it creates the missing Secrets as hooks. Otherwise, as in Argo CD, a Job does, so that each rendering gives
the same result.
*/ -}}
{{- $missing := list }}
{{- range $use, $existing := dict "tsig" .Values.tsig.existingSecret "control" .Values.control.existingSecret }}
{{- if not (or $existing (lookup "v1" "Secret" $.Release.Namespace (printf "%s-%s" (include "nameserver.fullname" $) $use))) }}
{{- $missing = append $missing $use }}
{{- end }}
{{- end }}
{{- if and $missing (lookup "v1" "Secret" .Release.Namespace "") }}
{{- range $missing }}
---
{{ include "nameserver.secret" (dict "root" $ "use" . "secret" (randBytes 32) "isHook" true) }}
{{- end }}
{{- else if $missing }}
{{ include "nameserver.keysJob" (list . $missing) }}
{{- end }}
