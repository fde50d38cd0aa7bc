{{- /* The name of CoreDNS's Service. */ -}}
{{- define "webhook.coreDNSName" -}}{{ include "webhook.fullname" . }}-dns{{- end }}

{{- /* "true" for a zone of reverse lookups. No host gets a name there, because its address would then resolve to that name, too. */ -}}
{{- define "webhook.isReverseZone" -}}
{{- if regexMatch `(?i)(^|\.)(in-addr|ip6)\.arpa\.?$` (toString .) -}}true{{- end -}}
{{- end }}

{{- /* Replaces a view's backend coredns with the files that the pod's CoreDNS reads, and sets .root.coreDNS. */ -}}
{{- define "webhook.expandCoreDNS" -}}
{{- if and (kindIs "map" .view.backend) (hasKey .view.backend "coredns") -}}
{{- $at := print .at "backend.coredns" -}}
{{- $settings := .view.backend.coredns | default dict -}}
{{- if .root.Values.companionOnly -}}
{{- fail (print $at ": must not be combined with companionOnly, because CoreDNS runs in this chart's pod") -}}
{{- else if .root.dryRunCauses -}}
{{- fail (printf "%s: must not be combined with %s, because a new pod would answer from an empty zone; use spokedns plan" $at .root.dryRunCauses) -}}
{{- else if .root.coreDNS -}}
{{- fail (print $at ": must be the backend of only one view, because the pod has one CoreDNS") -}}
{{- else if or (not .view.zones) (hasKey .view "zonesFrom") -}}
{{- fail (print .at "zones: must list all zones of a view with backend coredns, such as [example.org]") -}}
{{- else if or (not (kindIs "map" $settings)) (omit $settings "forward") (not (kindIs "slice" ($settings.forward | default list))) -}}
{{- fail (printf "%s: %s: must be {}, or have only the list forward, such as {forward: [9.9.9.9]}" $at (toJson $settings)) -}}
{{- end -}}
{{- $zones := list -}}
{{- range .view.zones -}}
{{- $zone := toString . | lower | trimSuffix "." -}}
{{- if not (regexMatch `^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$` $zone) -}}
{{- fail (printf "%szones: %q: must be a domain name in ASCII, such as example.org" $.at (toString .)) -}}
{{- end -}}
{{- $zones = append $zones $zone -}}
{{- end -}}
{{- range $settings.forward -}}
{{- if not (include "webhook.isAddress" (regexReplaceAll `^(?:([^:]*)|\[(.*:.*)\]):[0-9]{1,5}$` (toString .) "${1}${2}")) -}}
{{- fail (printf "%s.forward: %q: must be the IP address of a name server, optionally with a port, such as 9.9.9.9" $at (toString .)) -}}
{{- end -}}
{{- end -}}
{{- $_ := set .root "coreDNS" (dict "zones" (uniq $zones) "forward" $settings.forward) -}}
{{- $server := printf "%s.%s.*" (include "webhook.coreDNSName" .root) .root.Release.Namespace -}}
{{- $_ := set (unset .view.backend "coredns") "file" (dict "directory" "/var/lib/spokedns-zones" "localServer" $server) -}}
{{- end -}}
{{- end }}

{{- /* CoreDNS's container. */ -}}
{{- define "webhook.coreDNSContainer" -}}
- name: coredns
  image: {{ .Values.coredns.image.repository }}{{ if .Values.coredns.image.digest }}@{{ .Values.coredns.image.digest }}{{ else }}:{{ .Values.coredns.image.tag }}{{ end }}
  imagePullPolicy: {{ .Values.coredns.image.pullPolicy }}
  args: [-conf, /etc/coredns/Corefile]
  ports:
    - {name: dns, containerPort: 1053, protocol: UDP}
    - {name: dns-tcp, containerPort: 1053, protocol: TCP}
  startupProbe:
    httpGet: {path: /health, port: 8181}
    periodSeconds: 1
    failureThreshold: 60
  livenessProbe:
    httpGet: {path: /health, port: 8181}
    periodSeconds: 10
    timeoutSeconds: 5
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    # CoreDNS has this file capability in its image, and does not start without it.
    capabilities: {drop: [ALL], add: [NET_BIND_SERVICE]}
  resources:
    {{- toYaml .Values.coredns.resources | nindent 4 }}
  volumeMounts:
    - {name: coredns-config, mountPath: /etc/coredns, readOnly: true}
    - {name: coredns-zones, mountPath: /var/lib/spokedns-zones, readOnly: true}
{{- end }}
