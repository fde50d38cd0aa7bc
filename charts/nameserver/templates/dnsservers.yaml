{{- $name := include "nameserver.fullname" . }}
{{- /* If Argo CD prunes zonecontroller, too, that stops before it sees a deletion, and the volumes keep their zones. */ -}}
{{- $prunedLast := "{argocd.argoproj.io/sync-options: PruneLast=true}" }}
{{- if .Values.dnsServers.enabled }}
{{- range $set := (include "nameserver.sets" . | fromJson).sets }}
{{- range $i := until (int .replicas) }}
{{- $primary := or (eq $set.component "hidden") (and (eq $i 0) (eq $.Values.primary "First")) }}
{{- /* The full name: until the pod exists, a shorter one would also be looked up outside the cluster. */ -}}
{{- $host := printf "%s-%d.%s-servers.%s.svc.%s" $set.name $i $name $.Release.Namespace $.Values.clusterDomain }}
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSServer
metadata:
  name: {{ $set.name }}-{{ $i }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "nameserver.labels" (list $ $set.component) | nindent 4 }}
    {{- with $.Values.dnsServers.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations: {{ $prunedLast }}
spec:
  address: {{ $host }}:5353
  role: {{ ternary "Primary" "Secondary" $primary }}
  tsig: {name: {{ include "nameserver.tsigSecret" $ }}}
  control:
    rndc: {address: "{{ $host }}:9953", key: {name: {{ include "nameserver.controlSecret" $ }}}{{ with $.Values.control.rotateAfter }}, rotateAfter: {{ . }}{{ end }}}
  {{- with $.Values.dnsServers.allowedNamespaces }}
  allowedNamespaces: {{ toJson . }}
  {{- end }}
  {{- with $.Values.dnsServers.zoneNames }}
  zoneNames:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- range $zone, $spec := .Values.zones }}
{{- $default := dict "zoneName" $zone "soa" (dict "primaryNS" (first $spec.nameServers).hostname "adminEmail" (printf "hostmaster@%s" $zone)) "serverSelector" (dict "matchLabels" (include "nameserver.mark" $ | fromYaml)) }}
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSZone
metadata:
  name: {{ $name }}-{{ replace "/" "-" $zone }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "nameserver.labels" (list $ "") | nindent 4 }}
  annotations: {{ $prunedLast }}
spec:
  {{- toYaml (merge (deepCopy $spec) $default) | nindent 2 }}
{{- end }}
