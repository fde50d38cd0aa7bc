{{- /* The central DNS, as corednsconfig reads it. */ -}}
{{- define "central.description" -}}
landscape:
  path: {{ .Values.landscape.path }}
  zones: {{ toJson .Values.landscape.zones }}
  {{- with .Values.landscape.clusters }}
  clusters: {{ toJson . }}
  {{- end }}
  {{- with .Values.landscape.sharedZones }}
  sharedZones: {{ toJson . }}
  {{- end }}
  {{- with .Values.landscape.nameServers }}
  nameServers: {{ toJson . }}
  {{- end }}
server:
  port: 1053
  maxTTL: {{ int .Values.server.maxTTLSeconds }}s
  staleFor: {{ int .Values.server.staleForSeconds }}s
  wildcards: {{ .Values.server.wildcards }}
  wildcardPort: 5301
  resolvConf: /etc/resolv.conf
  {{- with .Values.server.upstreams }}
  upstreams: {{ toJson . }}
  {{- end }}
  {{- with .Values.server.acmeDomain }}
  acmeDomain: {{ . }}
  {{- end }}
  {{- with .Values.server.zoneFiles }}
  zoneFiles:
    {{- range . }}
    - {{ toJson (dict "zone" .zone "file" (printf "/etc/coredns/zones/%s" .zone) "contents" .contents) }}
    {{- end }}
  {{- end }}
  {{- if .Values.server.tlsSecret }}
  tls: {certFile: /etc/dns-tls/tls.crt, keyFile: /etc/dns-tls/tls.key, port: 1853, httpsPort: 1443}
  {{- end }}
  health: ":8080"
  ready: ":8181"
  metrics: ":9153"
  reload: true
  etcd:
    endpoints: {{ toJson (include "central.endpoints" . | fromJson).urls }}
    caFile: /etc/etcd-client/ca.crt
    certFile: /etc/etcd-client/tls.crt
    keyFile: /etc/etcd-client/tls.key
{{- end }}
