{{- /*
Keys are created once. As hooks, the Secrets are not part of the release: upgrades and rollbacks do not restore a key that
zonecontroller has replaced, and like volumes, the Secrets are kept when the release is uninstalled.
*/ -}}
{{- $name := include "nameserver.fullname" . }}
{{- range $use, $existing := dict "tsig" .Values.tsig.existingSecret "control" .Values.control.existingSecret }}
{{- $secret := printf "%s-%s" $name $use }}
{{- if not (or $existing (lookup "v1" "Secret" $.Release.Namespace $secret)) }}
{{- $key := printf "key %q { algorithm hmac-sha256; secret %q; };" $use (randBytes 32) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "nameserver.selector" (list $ "") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1" # before the webhook's check Job, which reads the key
stringData:
  key: |
    {{ $key }}
  {{- if eq $use "control" }}
  control.conf: |
    {{ $key }}
    controls {
        inet * port 9953 allow { any; } keys { "control"; };
        inet :: port 9953 allow { any; } keys { "control"; };
    };
  {{- end }}
{{- end }}
{{- end }}
