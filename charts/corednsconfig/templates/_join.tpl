{{- define "corednsconfig.joinConfigMap" -}}
{{- .Values.joinConfigMap | default (printf "%s-central-dns" (.Release.Name | trunc 33 | trimSuffix "-")) -}}
{{- end }}

{{- define "corednsconfig.joinCASecret" -}}
{{- .Values.joinCASecret | default (printf "%s-ca" (include "corednsconfig.joinConfigMap" .)) -}}
{{- end }}

{{- /*
The value of --central-mode, or nothing if corednsconfig gets no access to the central DNS. After join is turned off, the clusters must still
lose their credentials. Argo CD has no lookup, so corednsconfig always keeps its access if it may read the CA's Secret anyway.
*/ -}}
{{- define "corednsconfig.centralMode" -}}
{{- if .Values.join -}}
Join
{{- else if and .Values.rbac.create (not .Values.secretsNamespace) -}}
Leave
{{- else if (lookup "v1" "ConfigMap" .Release.Namespace (print .Values.lease "-subdomains")).data -}}
Leave
{{- end -}}
{{- end }}

{{- /* The name of the DNSForwarding that chart spokedns creates for joining clusters, or nothing. */ -}}
{{- define "corednsconfig.joinName" -}}
{{- if and .Values.join (contains "spokedns/charts/corednsconfig/" .Template.BasePath) -}}landscape{{- end -}}
{{- end }}

{{- /* The names of the release's DNSForwardings, separated by spaces. */ -}}
{{- define "corednsconfig.forwardingNames" -}}
{{- append (keys (.Values.forwardings | default dict)) (include "corednsconfig.joinName" .) | compact | sortAlpha | join " " -}}
{{- end }}

{{- /* Argo CD applies a later wave when the earlier ones are healthy, and deletes it while they still run. */ -}}
{{- define "corednsconfig.forwardingAnnotations" -}}argocd.argoproj.io/sync-wave: "1"{{- end }}

{{- /* The DNSForwarding for joining clusters. The arguments are this chart and the result of "central.forJoining". */ -}}
{{- define "corednsconfig.joinForwarding" -}}
{{- $ := first . -}}
{{- $central := last . -}}
{{- if hasKey ($.Values.forwardings | default dict) "landscape" -}}
{{- fail "corednsconfig.forwardings.landscape: must have another name, because join creates that DNSForwarding. Set its fields in corednsconfig.joinForwarding" -}}
{{- end -}}
{{- if ne (include "corednsconfig.joinConfigMap" $) $central.name -}}
{{- fail (printf "corednsconfig.joinConfigMap is %q: must be %s, the name of the central DNS" (include "corednsconfig.joinConfigMap" $) $central.name) -}}
{{- end -}}
{{- if not (or $central.createsCA $.Values.joinCASecret) -}}
{{- fail "centralDNS.tls.createCA is false: must be true, unless corednsconfig.joinCASecret names the Secret of etcd's CA" -}}
{{- end -}}

{{- $install := dict "join" true "values" (mergeOverwrite (include "corednsconfig.joinValues" . | fromYaml) (deepCopy ($.Values.joinValues | default dict))) -}}
{{- if not (or $install.values.image.repository (dig "global" "spokednsRegistry" "" $install.values)) -}}
{{- fail "global.spokednsRegistry: must be the registry from which joining clusters pull the webhook, unless you set corednsconfig.joinValues.image.repository" -}}
{{- end -}}
{{- with $.Values.joinNamespace -}}{{- $_ := set $install "namespace" . -}}{{- end -}}
{{- range include "corednsconfig.pullSecrets" (dict "Values" $install.values) | fromJsonArray -}}
{{- $_ := set $install "secrets" (append ($install.secrets | default list) (dict "source" .name "target" .name)) -}}
{{- end -}}
{{- if and (has "Local" $.Values.sources) (not $.Values.local.installRights) -}}
{{- /* corednsconfig has no permission to install anything in its own cluster. */ -}}
{{- $_ := set $install "clusterSelector" (dict "sources" (list "Kubeconfig" "ClusterAPI" "OpenMCP")) -}}
{{- end -}}
{{- $spec := dict "mode" "Apply" "orphanAfter" "5m" "rules" (list (pick $central "zones" "upstreams")) "externalDNS" (dict "installs" (list $install)) }}
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSForwarding
metadata:
  name: {{ include "corednsconfig.joinName" $ }}
  labels:
    {{- include "corednsconfig.labels" $ | nindent 4 }}
  annotations:
    {{- include "corednsconfig.forwardingAnnotations" $ | nindent 4 }}
spec:
  {{- toYaml (mergeOverwrite $spec (deepCopy ($.Values.joinForwarding | default dict))) | nindent 2 }}
{{- end }}

{{- /* The values of chart webhook in a joining cluster, with the same arguments. */ -}}
{{- define "corednsconfig.joinValues" -}}
{{- $ := first . -}}
{{- $central := last . -}}
{{- $zones := list -}}
{{- range $central.baseDomains -}}{{- $zones = append $zones (print "<cluster.name>." .) -}}{{- end -}}
image:
  {{- with $.Values.global.spokednsRegistry }}
  repository: {{ print (trimSuffix "/" .) "/webhook" | quote }}
  {{- end }}
  {{- /* A digest in the tag is that of corednsconfig's image. */}}
  tag: {{ $.Values.image.tag | default "" | toString | splitList "@" | first | default $.Chart.AppVersion | quote }}
{{- with include "corednsconfig.pullSecrets" $ | fromJsonArray }}
imagePullSecrets: {{ toJson . }}
{{- end }}
secrets: [{secretName: etcd-client, mountPath: /etc/etcd-client}]
externalDNS:
  sources: [ingress, service, gateway-httproute, gateway-grpcroute, gateway-tlsroute]
  serviceTypes: [LoadBalancer]
  fqdnTemplate: {{ print `{{if eq (printf "%T" .) "*v1.Service"}}{{.Name}}.{{.Namespace}}.` (first $zones) `{{end}}` | quote }}
  txtOwnerId: <cluster.name>
  txtWildcardReplacement: star
config:
  views:
    internal:
      zones: {{ toJson $zones }}
      backend:
        etcd:
          endpoints: {{ toJson $central.endpoints }}
          prefix: {{ $central.path }}
          tls: {caFile: /etc/etcd-client/ca.crt, certFile: /etc/etcd-client/tls.crt, keyFile: /etc/etcd-client/tls.key}
          {{- if $central.wildcards }}
          wildcardLabel: _wildcard
          {{- end }}
      rules: [{action: keep}]
{{- end }}
