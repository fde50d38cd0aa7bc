{{- /*
etcd and CoreDNS do not reload a changed CA, and cert-manager puts only the current one into a Secret. So tls.trustedCAs is an annotation
of the pods, which they mount as ca.crt: a change replaces them one at a time.
*/ -}}
{{- define "central.trustAnnotation" -}}
{{- with .Values.tls.trustedCAs -}}
{{- if not (regexMatch `^\s*(-----BEGIN CERTIFICATE-----\r?\n[A-Za-z0-9+/=\r\n]+-----END CERTIFICATE-----[\r\n]+)+$` (printf "%s\n" .)) -}}
{{- fail (printf "tls.trustedCAs: %q…: must be only certificates in PEM form, as from --set-file: each complete and on its own lines, and no private key" (trunc 27 .)) -}}
{{- end -}}
dns.spokedns.io/trusted-cas: {{ toJson . }}
{{- end -}}
{{- end }}

{{- /* The source of a volume with tls.crt, tls.key and ca.crt: include "central.tlsVolume" (list . SECRET). */ -}}
{{- define "central.tlsVolume" -}}
{{- if (first .).Values.tls.trustedCAs -}}
projected:
  defaultMode: 0440
  sources:
    - secret:
        name: {{ last . | quote }}
        items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
    - downwardAPI:
        items: [{path: ca.crt, fieldRef: {fieldPath: "metadata.annotations['dns.spokedns.io/trusted-cas']"}}]
{{- else -}}
secret: {secretName: {{ last . | quote }}, defaultMode: 0440}
{{- end -}}
{{- end }}
