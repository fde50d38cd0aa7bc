{{- /*
Warns of missing CRDs, with the commands that install them. Without a source's CRD, external-dns exits, and Kubernetes waits longer
before each restart, unless the pod is restarted. "helm template" does not know the cluster's CRDs.
*/ -}}
{{- define "webhook.absent" -}}
{{- $absent := list -}}
{{- $products := false -}}
{{- $apply := list -}}
{{- $gateway := "gateway.networking.k8s.io" -}}
{{- $channel := ternary "experimental" "standard" (has "gateway-udproute" .Values.externalDNS.sources) -}}
{{- $gatewayAPI := printf "https://github.com/kubernetes-sigs/gateway-api/releases/download/v1.6.3/%s-install.yaml" $channel -}}
{{- $externalDNS := printf "https://raw.githubusercontent.com/kubernetes-sigs/external-dns/%s/config/crd/standard" (.Values.externalDNS.image.tag | default "v0.24.0") -}}
{{- $apis := dict "crd" "externaldns.k8s.io/v1alpha1/DNSEndpoint" "traefik-proxy" "traefik.io/v1alpha1"
  "istio-gateway" "networking.istio.io/v1" "istio-virtualservice" "networking.istio.io/v1"
  "gateway-httproute" (print $gateway "/v1/HTTPRoute") "gateway-grpcroute" (print $gateway "/v1/GRPCRoute")
  "gateway-tlsroute" (print $gateway "/v1/TLSRoute") "gateway-tcproute" (print $gateway "/v1/TCPRoute")
  "gateway-udproute" (print $gateway "/v1alpha2/UDPRoute") -}}
{{- range $source := .Values.externalDNS.sources -}}
{{- with get $apis $source -}}
{{- if not ($.Capabilities.APIVersions.Has .) -}}
{{- $absent = append $absent (printf "source %s (%s)" $source .) -}}
{{- if hasPrefix "gateway-" $source -}}
{{- $apply = append $apply $gatewayAPI -}}
{{- else if eq $source "crd" -}}
{{- $apply = append $apply (print $externalDNS "/dnsendpoints.externaldns.k8s.io.yaml") -}}
{{- else -}}
{{- $products = true -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and (eq .Values.externalDNS.registry "crd") (not (.Capabilities.APIVersions.Has "externaldns.k8s.io/v1alpha1/DNSRecord")) -}}
{{- $absent = append $absent "registry crd (externaldns.k8s.io/v1alpha1/DNSRecord)" -}}
{{- $apply = append $apply (print $externalDNS "/dnsrecords.externaldns.k8s.io.yaml") -}}
{{- end -}}
{{- if and (include "webhook.findsZones" .) (not (.Capabilities.APIVersions.Has "dns.spokedns.io/v1alpha1/DNSZone")) -}}
{{- $absent = append $absent "zonesFrom (dns.spokedns.io/v1alpha1/DNSZone)" -}}
{{- $apply = append $apply "charts/zonecontroller/crds" -}}
{{- end -}}
{{- with $absent }}
WARNING: {{ if $.Release.IsUpgrade }}the new pod cannot start, and the old one continues{{ else }}no name is published{{ end }}, because this cluster lacks the CRDs for {{ join ", " . }}.
Install them{{ if $products }} (Istio and Traefik include theirs){{ end }}, or remove what needs them from the values. Then restart the pod, because Kubernetes may otherwise wait for minutes:
{{ range uniq $apply }}
  kubectl apply --server-side -f {{ . }}
{{- end }}
  kubectl -n {{ $.Release.Namespace }} rollout restart deploy/{{ include "webhook.fullname" $ }}
{{- end -}}
{{- end }}

{{- /* What Pi-hole needs, for an error or a warning. */ -}}
{{- define "webhook.pihole" -}}
providers.pihole: Pi-hole cannot store ownership records (TXT). Give it a release of its own, with externalDNS.registry: noop and externalDNS.policy: upsert-only (docs/guides/home-lab.md)
{{- end }}

{{- /* Warns of a registry that the provider does not support. */ -}}
{{- define "webhook.unowned" -}}
{{- if and (hasKey (.Values.providers | default dict) "pihole") (eq .Values.externalDNS.registry "txt") }}
WARNING: {{ include "webhook.pihole" . }}.
{{- end -}}
{{- end }}

{{- /* The pod that writes, as an argument of kubectl. */ -}}
{{- define "webhook.writer" -}}
{{- $name := include "webhook.fullname" . -}}
{{- if gt (int .Values.replicas) 1 -}}
$(kubectl -n {{ .Release.Namespace }} get lease {{ $name }} -o jsonpath=pod/{.spec.holderIdentity})
{{- else -}}
deploy/{{ $name }}
{{- end -}}
{{- end }}

{{- /* The end of the notes. */ -}}
{{- define "webhook.doctor" -}}
{{- if not .Values.companionOnly }}

Check the installation:

  kubectl -n {{ .Release.Namespace }} exec {{ include "webhook.writer" . }} -c webhook -- /spokedns doctor
{{- end -}}
{{- end }}
