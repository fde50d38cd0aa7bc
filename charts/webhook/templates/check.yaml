{{- include "webhook.expand" . -}}
{{- if and .Values.check.enabled (not .Values.companionOnly) }}
{{- /* Runs before the upgrade, without the release's new objects, and reads the existing Secrets and ConfigMaps. It does not run before
a rollback: after a failed hook, the release would stay pending-rollback. */ -}}
{{- $name := printf "%s-check" (include "webhook.fullname" .) }}
{{- $volumes := list }}
{{- $mounts := list }}
{{- /* The release creates or changes its own Secrets only after this Job. */ -}}
{{- $own := list }}
{{- range .Values.externalSecrets }}
{{- $own = append $own .name }}
{{- end }}
{{- /* A parent chart other than ours may install CRDs in the same release. */ -}}
{{- $mayBringCRDs := not (has .Template.BasePath (list "webhook/templates" "spokedns/charts/webhook/templates")) }}
{{- range .Values.extraObjects }}
{{- $object := tpl (toYaml .) $ | fromYaml }}
{{- $mayBringCRDs = or $mayBringCRDs (eq (toString $object.kind) "CustomResourceDefinition") }}
{{- if hasSuffix "Secret" (toString $object.kind) }}
{{- $own = append $own ($object.metadata).name }}
{{- end }}
{{- end }}
{{- /* Empty if Helm cannot read the cluster, as in Argo CD, where the same synchronization can change any Secret. */ -}}
{{- $existing := lookup "v1" "Secret" .Release.Namespace "" }}
{{- range $existing.items }}
{{- /* A parent chart can have Secrets, too. */ -}}
{{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name }}
{{- $own = append $own .metadata.name }}
{{- end }}
{{- end }}
{{- $secretsMayChange := or (empty $existing) (not (empty $own)) }}
{{- range $i, $secret := .Values.secrets }}
{{- if not (has $secret.secretName $own) }}
{{- $mounts = append $mounts (printf "%s=%s" $secret.secretName $secret.mountPath) }}
{{- end }}
{{- $volumes = append $volumes (dict "name" (printf "secret-%d" $i) "secret" (merge (dict "secretName" $secret.secretName "defaultMode" 0440 "optional" true) (pick $secret "items"))) }}
{{- end }}
{{- $extra := list }}
{{- range $volume := .Values.extraVolumes }}
{{- range $kind, $source := pick $volume "secret" "configMap" }}
{{- $extra = append $extra $volume.name }}
{{- $volumes = append $volumes (dict "name" $volume.name $kind (merge (dict "optional" true) $source)) }}
{{- end }}
{{- end }}
{{- $env := list }}
{{- range $variable := .Values.webhook.env }}
{{- range $kind, $source := pick (.valueFrom | default dict) "secretKeyRef" "configMapKeyRef" }}
{{- $env = append $env (dict "name" $variable.name "valueFrom" (dict $kind (merge (dict "optional" true) $source))) }}
{{- end }}
{{- if not .valueFrom }}
{{- $env = append $env . }}
{{- end }}
{{- end }}
{{- with .Values.externalDNS.txtEncryptSecret }}
{{- $env = prepend $env (dict "name" "EXTERNAL_DNS_TXT_ENCRYPT_AES_KEY" "valueFrom" (dict "secretKeyRef" (dict "name" . "key" "key" "optional" true))) }}
{{- end }}
{{- /* With --wait, Helm prints no notes if the pod cannot start, so the Job prints the cause before. Helm shows that in one line. */ -}}
{{- if $existing }}
{{- $warnings := include "webhook.missingSecretKeys" (dict "root" . "existing" $existing.items "own" $own) }}
{{- with include "webhook.missingCRDs" . | replace ":\n\n " ":" | replace "\n " ";" | replace "\n" " " }}
{{- if $mayBringCRDs }}
{{- $warnings = print $warnings "WARNING: " . "\n" }}
{{- else }}
{{- $env = append $env (dict "name" "CHART_ERROR" "value" .) }}
{{- end }}
{{- end }}
{{- with $warnings }}
{{- $env = append $env (dict "name" "CHART_WARNINGS" "value" .) }}
{{- end }}
{{- end }}
{{- $jobs := list (dict "name" $name "hook" "pre-install,pre-upgrade" "mode" (ternary "warn" "fail" $secretsMayChange) "config" $name) }}
{{- /* A second Job asks the first pod, which has the cloud identity, the providers and the objects. Argo CD would also run it after upgrades,
when the pod may still have its former configuration. */ -}}
{{- $hasOnlyOwnZones := and .coreDNS (eq (include "webhook.views" . | fromJsonArray | len) 1) }}
{{- if and $existing .Release.IsInstall (include "webhook.elects" .) (not $hasOnlyOwnZones) }}
{{- $fullname := include "webhook.fullname" . }}
{{- $jobs = append $jobs (dict "name" (print $fullname "-installed") "hook" "post-install" "mode" "installed" "config" $fullname) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  config.yaml: |
    {{- include "webhook.config" . | nindent 4 }}
{{- $report := include "webhook.hookReport" (list . "hook-succeeded,hook-failed") | fromJson }}
{{- range $job := $jobs }}
{{- $asksPod := eq $job.mode "installed" }}
{{- with $ }}
{{- include "webhook.checkPolicy" (list . $job.name $job.hook) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $job.name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $job.hook }}
    {{- /* No upgrade would replace the second Job, so it is only kept if its log has not been printed. */}}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded{{ if and $asksPod $report.annotations }},hook-failed{{ end }}
    {{- with $report.annotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 900 # a Job whose pod cannot start also ends
  ttlSecondsAfterFinished: {{ int $report.keptFor }}
  template:
    metadata:
      # With a sidecar, the Job would not complete.
      annotations:
        {{- toYaml (merge (dict "sidecar.istio.io/inject" "false" "linkerd.io/inject" "disabled") .Values.podAnnotations) | nindent 8 }}
      labels:
        app.kubernetes.io/name: spokedns-webhook-check
        app.kubernetes.io/instance: {{ .Release.Name | toYaml }}
        {{- include "webhook.jobLabels" . | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- if or $asksPod (not .Values.serviceAccount.create) }}
      serviceAccountName: {{ include "webhook.serviceAccountName" . }}
      {{- end }}
      automountServiceAccountToken: {{ $asksPod }}
      enableServiceLinks: false
      securityContext:
        {{- toYaml (merge (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) (.Values.podSecurityContext | default dict)) | nindent 8 }}
      {{- with include "webhook.pullSecrets" . | fromJsonArray }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "webhook.hookPriority" .Values.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      containers:
        - name: webhook
          image: {{ include "webhook.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - --check
            - --config=/etc/spokedns/config.yaml
            {{- if $asksPod }}
            - --lease={{ include "webhook.fullname" . }}
            {{- end }}
            {{- range .Values.webhook.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env:
            - {name: SECRET_MOUNTS, value: {{ join " " $mounts | quote }}} # to report which Secret is missing
            - {name: CHECK_ACCESS, value: {{ $job.mode }}}
            - {name: FLAGS_OF_EXTERNAL_DNS, value: {{ include "webhook.furtherFlags" . | quote }}}
            {{- if eq $job.name (last $jobs).name }}
            - {name: RELEASE_COMMAND, value: "kubectl -n {{ .Release.Namespace }} exec -i deploy/{{ include "webhook.fullname" . }} -c webhook -- /spokedns"}
            {{- end }}
            - name: RELEASE_SERVERS # from chart spokedns
              valueFrom: {configMapKeyRef: {name: {{ include "webhook.fullname" . }}-servers-check, key: servers, optional: true}}
            {{- with $env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.webhook.envFrom }}
          envFrom:
            {{- range deepCopy . }}
            {{- range pick . "secretRef" "configMapRef" }}{{ $_ := set . "optional" true }}{{ end }}
            - {{ toJson . }}
            {{- end }}
          {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            {{- toYaml .Values.webhook.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/spokedns, readOnly: true}
            {{- range $i, $secret := .Values.secrets }}
            - {name: secret-{{ $i }}, mountPath: {{ $secret.mountPath }}, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            {{- if has .name $extra }}
            - {{ toJson . }}
            {{- end }}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $job.config }}}
        {{- with $volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
