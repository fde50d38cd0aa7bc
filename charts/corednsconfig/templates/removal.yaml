{{- /*
Deletes the release's DNSForwardings before it is uninstalled, while the controller can still remove their rules. Argo CD, which cannot read
the cluster, would also run the Job if the objects are to stay. It gets the order from their sync wave instead.
*/ -}}
{{- $names := include "corednsconfig.forwardingNames" . | splitList " " | compact }}
{{- if and .Values.removal.enabled (lookup "v1" "Secret" .Release.Namespace "") }}
{{- $deployment := include (print .Template.BasePath "/deployment.yaml") . | fromYaml }}
{{- $name := $deployment.metadata.name }}
{{- $job := dict "root" . "program" "corednsconfig" "name" $name "pod" $deployment.spec.template "names" $names "patience" .Values.removal.patience }}
{{- $_ := set (set $job "createsRoles" .Values.rbac.create) "createsAccount" .Values.serviceAccount.create }}
{{- $_ := set $job "createsPolicy" .Values.networkPolicy.enabled }}
{{- /* Helm's command only uninstalls by itself after a failed installation. Flux can also do so after a failed upgrade. */ -}}
{{- if not (and .Release.IsUpgrade (include "corednsconfig.isHelmCommand" .) (lookup "apps/v1" "Deployment" .Release.Namespace $name)) }}
{{- $id := randAlphaNum 16 }}
{{- $_ := set $job "env" (list (dict "name" "REVISION_ID" "value" $id)) }}
# The last hook of a successful revision. Without this ID, an uninstallation leaves the clusters unchanged.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-succeeded
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-weight: "100"
    helm.sh/hook-delete-policy: before-hook-creation
data:
  id: {{ $id | quote }}
{{- end }}
{{- include "corednsconfig.removal" (set $job "hooks" (include "corednsconfig.removalHooks" $job)) }}
{{- end }}
