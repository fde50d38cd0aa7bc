{{- /* Warns if only one of ipcontroller and customIP: wan has IPv6. Turning on the other would publish addresses in an upgrade. */ -}}
{{- define "spokedns.families" -}}
{{- $values := .Subcharts.webhook.Values -}}
{{- $site := (get ($values.config.targets | default dict) "custom-ip" | default dict).wanIP | default dict -}}
{{- if include "webhook.isWAN" $values -}}
{{- $isOn := ne (((.Values.ipcontroller).ipv6).mode | default "off") "off" -}}
{{- $isPublished := has "ipv6" ($site.families | default list) -}}
{{- if and (or $isOn $isPublished) (not (and $isOn .Values.install.ipcontroller)) (not $site.namespace) }}
WARNING: IPv6 needs install.ipcontroller: true and an ipcontroller.ipv6.mode, such as echo (docs/wan-ip.md#ipv6), unless another release runs ipcontroller.
{{- end -}}
{{- if and $isOn (not $isPublished) }}
WARNING: customIP: wan does not publish the IPv6 address that ipcontroller detects. To publish it, set webhook.config.targets.custom-ip.wanIP.families: [ipv4, ipv6].
{{- end -}}
{{- end -}}
{{- end }}
