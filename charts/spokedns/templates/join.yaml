{{- /* Only this chart has the values of both corednsconfig and the central DNS. */ -}}
{{- with .Subcharts.corednsconfig }}
{{- if include "corednsconfig.joinName" . }}
{{- $central := $.Subcharts.centralDNS | required "install.centralDNS is false: must be true, because corednsconfig.join is" }}
{{- include "corednsconfig.joinForwarding" (list . (include "central.forJoining" $central | fromYaml)) }}
{{- end }}
{{- end }}
