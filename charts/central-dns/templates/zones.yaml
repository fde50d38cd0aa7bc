{{- /*
A zone only leaves the center after a confirmation, because a typing error in its name would take all its names offline. Helm and Flux read
the zones that are served. Argo CD cannot, but applies nothing while an object with Prune=confirm waits to be pruned.
*/ -}}
{{- $name := include "central.fullname" . }}
{{- $zones := .Values.landscape.zones | default list }}
{{- range .Values.server.zoneFiles }}{{ $zones = append $zones .zone }}{{ end }}
{{- $removed := .Values.landscape.removedZones | default list }}
{{- $key := ternary "landscape.removedZones" "centralDNS.landscape.removedZones" .Chart.IsRoot }}

{{- $current := dig "data" "central.yaml" "" (lookup "v1" "ConfigMap" .Release.Namespace $name) | fromYaml }}
{{- $served := dig "landscape" "zones" list $current }}
{{- range dig "server" "zoneFiles" list $current }}{{ $served = append $served .zone }}{{ end }}
{{- $lost := list }}
{{- range $served }}
{{- if not (has . $zones) }}{{ $lost = append $lost . }}{{ end }}
{{- end }}
{{- range $lost }}
{{- if not (has . $removed) }}
{{- fail (printf "the central DNS serves %s, and would stop answering for its names, because the values only have %s. Correct the zone, or confirm the removal with --set '%s={%s}'" . (join ", " $zones) $key (join "," $lost)) }}
{{- end }}
{{- end }}

{{- range $zones | uniq }}
{{- if has . $removed }}
{{- fail (printf "%s has %s, which is still a zone: remove it from that list, which would otherwise confirm a later mistake" $key .) }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-zone-{{ regexReplaceAll "[._]" . "-" | trunc 63 }}-{{ sha256sum . | trunc 6 }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" (list $ "coredns") | nindent 4 }}
  annotations:
    argocd.argoproj.io/sync-options: Prune=confirm
data:
  zone: {{ quote . }}
{{- end }}
