{{- /* Warns if only one of ipcontroller and customIP: wan has IPv6. Turning on the other would publish addresses in an upgrade. */ -}}
{{- define "spokedns.families" -}}
{{- $values := .Subcharts.webhook.Values -}}
{{- $site := (get ($values.config.targets | default dict) "custom-ip" | default dict).wanIP -}}
{{- if and $values.customIP ($site).families -}}
{{- $isDetected := ne (((.Values.ipcontroller).ipv6).mode | default "off") "off" -}}
{{- if and $isDetected (not .Values.install.ipcontroller) }}
WARNING: ipcontroller.ipv6 has no effect without install.ipcontroller: true.
{{- end -}}
{{- if and $isDetected (not (has "ipv6" $site.families)) }}
WARNING: customIP: wan does not publish the IPv6 address that ipcontroller detects. To publish it, set webhook.config.targets.custom-ip.wanIP.families: [ipv4, ipv6].
{{- else if and .Values.install.ipcontroller (not $isDetected) (has "ipv6" $site.families) }}
WARNING: the target custom-ip gets no IPv6 address, because ipcontroller detects none. Set ipcontroller.ipv6.mode, such as echo.
{{- end -}}
{{- end -}}
{{- end }}
