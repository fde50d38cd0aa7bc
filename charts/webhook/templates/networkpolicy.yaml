{{- include "webhook.expand" . -}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "webhook.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "webhook.pods" . | nindent 6 }}
  policyTypes:
    - Ingress
    {{- if .Values.networkPolicy.egress.enabled }}
    - Egress
    {{- end }}
  ingress:
    - ports:
        - {port: 8080, protocol: TCP}
        - {port: 7979, protocol: TCP}
      from:
        {{- if .Values.networkPolicy.metricsFrom }}
        {{- toYaml .Values.networkPolicy.metricsFrom | nindent 8 }}
        {{- if not .Values.companionOnly }}
        # Standby replicas, new pods and the pod of helm test query the leader.
        - podSelector:
            matchLabels:
              app.kubernetes.io/instance: {{ .Release.Name | toYaml }}
            matchExpressions:
              - {key: app.kubernetes.io/name, operator: In, values: [spokedns-webhook, spokedns-webhook-check]}
        {{- else if gt (int .Values.replicas) 1 }}
        # A standby replica shows the leader's web pages.
        - podSelector:
            matchLabels:
              {{- include "webhook.pods" . | nindent 14 }}
        {{- end }}
        {{- else }}
        - namespaceSelector: {}
        {{- end }}
    {{- if .coreDNS }}
    # Queries.
    - ports:
        - {port: 1053, protocol: UDP}
        - {port: 1053, protocol: TCP}
    {{- end }}
  {{- if .Values.networkPolicy.egress.enabled }}
  egress:
    # Names.
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    {{- $servers := .coreDNS.forward | default list }}
    {{- range (.Values.config).targets }}{{ $servers = concat $servers (((.).resolve).nameServers | default list) }}{{ end }}
    {{- range $servers }}
    {{- with regexFind "(^[^:]*|\\]):[0-9]+$" . | regexFind "[0-9]+$" }}
        - {port: {{ . }}, protocol: UDP}
        - {port: {{ . }}, protocol: TCP}
    {{- end }}
    {{- end }}
    {{- if .coreDNS }}
    # doctor queries the name server. A policy applies to the port of the pod, not to port 53 of its Service.
    - ports:
        - {port: 1053, protocol: UDP}
        - {port: 1053, protocol: TCP}
      to:
        - podSelector:
            matchLabels:
              {{- include "webhook.pods" . | nindent 14 }}
    {{- end }}
    # The API server.
    - ports:
        {{- range .Values.networkPolicy.egress.apiServerPorts }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- if or (include "webhook.elects" .) (gt (int .Values.replicas) 1) }}
    # The leader.
    - ports:
        - {port: 8080, protocol: TCP}
      to:
        - podSelector:
            matchLabels:
              {{- include "webhook.pods" . | nindent 14 }}
    {{- end }}
    {{- with (include "webhook.backendPorts" . | fromJson).ports }}
    # The backends.
    - ports:
        {{- range . }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- end }}
    {{- with include "webhook.proxyPorts" . | fromJsonArray }}
    # The proxies.
    - ports:
        {{- range . }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- end }}
    {{- if contains `"rfc2136":` (include "webhook.views" .) }}
    # The servers of chart nameserver. A policy applies to the port of the pod, not to port 53 of its Service.
    - ports:
        - {port: 5353, protocol: UDP}
        - {port: 5353, protocol: TCP}
      to:
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/name: spokedns-nameserver}
    {{- end }}
    {{- with include "webhook.metadataServers" . | fromJson }}
    # Credentials from the cloud.
    {{- range $network, $port := . }}
    - ports:
        - {port: {{ $port }}, protocol: TCP}
      to:
        - ipBlock: {cidr: {{ $network | quote }}}
    {{- end }}
    {{- end }}
    {{- range $name, $target := include "webhook.targets" . | fromJson }}
    {{- with $target.check }}
    # The addresses of target {{ $name }}.
    - ports:
        - {port: {{ .tcp | default (regexFind ":[0-9]+" (first (splitList "/" (trimPrefix "https://" (.https | default "")))) | trimPrefix ":") | default 443 }}, protocol: TCP}
      to:
        {{- range $target.static }}
        - ipBlock: {cidr: {{ printf "%s/%s" . (ternary "128" "32" (contains ":" .)) | quote }}}
        {{- end }}
    {{- end }}
    {{- end }}
    {{- if include "webhook.detects" . }}
    # The address providers: HTTPS, DNS over TLS, STUN of Google and of others.
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 853, protocol: TCP}
        - {port: 19302, protocol: UDP}
        - {port: 3478, protocol: UDP}
    {{- end }}
    {{- with .Values.networkPolicy.egress.extra }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- end }}
