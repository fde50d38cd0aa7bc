{{- include "webhook.expand" . -}}
{{- if and .Values.companionOnly .Values.providers }}
{{- fail (printf "providers: %s: must be empty with companionOnly; add the containers to the other chart's pod, and set backend.chain.url instead of provider" (keys .Values.providers | sortAlpha | join ", ")) }}
{{- end }}
{{- if not .Values.companionOnly }}
{{- /* In a standby pod, external-dns waits until the pod leads, instead of logging an error every ten seconds. */ -}}
{{- $standsBy := and (include "webhook.elects" .) (not (contains "--webhook-provider-read-timeout" (join " " .Values.externalDNS.extraArgs))) }}
{{- $prefixes := include "webhook.annotations" . | fromJson }}
{{- $sealed := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "webhook.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "webhook.labels" . | nindent 4 }}
  {{- with include "webhook.onlyPrefix" . }}
  annotations:
    dns.spokedns.io/only-prefix: {{ . | quote }}
  {{- end }}
spec:
  {{- if include "webhook.elects" . }}
  replicas: {{ .Values.replicas }}
  {{- if include "webhook.unelected" . }}
  # The old pod does not use the Lease, so it must stop first. Later upgrades start the new pod first.
  strategy: {type: Recreate}
  {{- else }}
  # The defaults, set explicitly so that a later upgrade to Recreate removes them.
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 25%, maxUnavailable: 25%}}
  {{- end }}
  {{- else }}
  # The old pod stops before the new one starts.
  replicas: 1
  strategy: {type: Recreate}
  {{- end }}
  selector:
    matchLabels:
      {{- include "webhook.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "webhook.labels" . | nindent 8 }}
        {{- if .Values.identity.azure.clientId }}
        azure.workload.identity/use: "true"
        {{- end }}
        {{- if .Values.drain }}
        dns.spokedns.io/drain: "true"
        {{- end }}
        {{- include "webhook.podLabels" . | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: webhook
        checksum/startup: {{ include "webhook.startup" . | quote }}
        {{- with include "webhook.startupObjects" . }}
        checksum/objects: {{ . | quote }}
        {{- end }}
        {{- if .coreDNS }}
        checksum/corefile: {{ include "webhook.corefile" . | sha256sum | trunc 16 | quote }}
        {{- include "webhook.evictable" (list .Values.podAnnotations "coredns-zones") | nindent 8 }}
        {{- else if .Values.podAnnotations }}
        {{- toYaml .Values.podAnnotations | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "webhook.serviceAccountName" . }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext:
        {{- toYaml (merge (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) (.Values.podSecurityContext | default dict)) | nindent 8 }}
      {{- with include "webhook.pullSecrets" . | fromJsonArray }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      initContainers:
        {{- with include "webhook.providers" (dict "root" . "sealed" $sealed "own" true) | trim }}
        {{- . | nindent 8 }}
        {{- end }}
        # A sidecar: it starts before external-dns, and stops after it.
        - name: webhook
          restartPolicy: Always
          image: {{ include "webhook.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - --config=/etc/spokedns/config.yaml
            {{- if .Values.providers }}
            - --listen={{ include "webhook.listen" . }}
            {{- end }}
            {{- if include "webhook.elects" . }}
            - --lease={{ include "webhook.fullname" . }}
            {{- end }}
            {{- range .Values.webhook.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_UID
              valueFrom: {fieldRef: {fieldPath: metadata.uid}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - {name: TAG_OF_EXTERNAL_DNS, value: {{ .Values.externalDNS.image.tag | toString | splitList "@" | first | quote }}} # for plan and takeover
            - {name: FLAGS_OF_EXTERNAL_DNS, value: {{ include "webhook.furtherFlags" . | quote }}}
            - {name: STARTUP_CHECKSUM, value: {{ include "webhook.startup" . | quote }}}
            - {name: STATE_LEASE, value: {{ include "webhook.fullname" . | quote }}}
            {{- if $standsBy }}
            - {name: STANDBY_WAIT, value: 24h}
            {{- if not (regexMatch "max-wait|MAX_WAIT|IDLE_WAIT" (toJson (list .Values.webhook.extraArgs .Values.webhook.env))) }}
            - {name: IDLE_WAIT, value: 5m}
            {{- end }}
            {{- end }}
            {{- if and (include "webhook.elects" .) (eq (int .Values.replicas) 1) }}
            - {name: SINGLE_REPLICA, value: "true"}
            {{- end }}
            {{- with .Values.webhook.pagesListen }}
            - {name: PAGES_LISTEN, value: {{ . | quote }}} # explain reads it, too
            {{- end }}
            {{- with .Values.externalDNS.txtEncryptSecret }}
            - {name: EXTERNAL_DNS_TXT_ENCRYPT_AES_KEY, valueFrom: {secretKeyRef: {name: {{ . | quote }}, key: key}}}
            {{- end }}
            {{- with .Values.webhook.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.webhook.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: webhook, containerPort: 8080, protocol: TCP}
          # Not /readyz, which waits until the cluster's objects are read: a restart would only delay this.
          startupProbe:
            httpGet: {path: /healthz, port: 8080}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: 8080}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            {{- if and .coreDNS (not .Values.drain) }}
            # The pod gets queries when the zones are complete, and CoreDNS has had two seconds to load them.
            httpGet: {path: "/readyz?require=published", port: 8080}
            periodSeconds: 1
            successThreshold: 3
            {{- else }}
            httpGet: {path: {{ ternary "/readyz?require=drained" "/readyz" .Values.drain | quote }}, port: 8080}
            periodSeconds: 5
            {{- end }}
            timeoutSeconds: 5
          securityContext:
            {{- toYaml $sealed | nindent 12 }}
          resources:
            {{- toYaml .Values.webhook.resources | nindent 12 }}
          volumeMounts:
            # The directory, because files mounted with subPath are never updated.
            - {name: config, mountPath: /etc/spokedns, readOnly: true}
            {{- range $i, $secret := .Values.secrets }}
            - {name: secret-{{ $i }}, mountPath: {{ $secret.mountPath }}, readOnly: true}
            {{- end }}
            {{- if .coreDNS }}
            - {name: coredns-zones, mountPath: /var/lib/spokedns-zones}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      containers:
        - name: external-dns
          image: {{ include "webhook.externalDNSImage" . }}
          imagePullPolicy: {{ .Values.externalDNS.image.pullPolicy }}
          args:
            - --provider=webhook
            - --webhook-provider-url=http://{{ include "webhook.listen" . }}/labels
            {{- if $standsBy }}
            - --webhook-provider-read-timeout=25h
            {{- end }}
            - --metrics-address=:7979
            {{- include "webhook.looks" . | nindent 12 }}
            - --registry={{ .Values.externalDNS.registry }}
            {{- with .Values.externalDNS.txtOwnerId }}
            - {{ printf "--txt-owner-id=%s" . | quote }}
            {{- end }}
            {{- with .Values.externalDNS.txtPrefix }}
            - {{ printf "--txt-prefix=%s" . | quote }}
            {{- end }}
            {{- with .Values.externalDNS.txtSuffix }}
            - {{ printf "--txt-suffix=%s" . | quote }}
            {{- end }}
            {{- with .Values.externalDNS.txtWildcardReplacement }}
            - {{ printf "--txt-wildcard-replacement=%s" . | quote }}
            {{- end }}
            {{- if and .Values.externalDNS.txtEncryptSecret (not (has "--txt-encrypt-enabled" .Values.externalDNS.extraArgs)) }}
            - --txt-encrypt-enabled
            {{- end }}
            {{- range .Values.externalDNS.managedRecordTypes }}
            - --managed-record-types={{ . }}
            {{- end }}
            {{- range $prefixes.args }}
            - {{ . | quote }}
            {{- end }}
            {{- with .Values.externalDNS.annotationFilter }}
            - {{ printf "--annotation-filter=%s" . | quote }}
            {{- end }}
            {{- with .Values.externalDNS.namespace }}
            - --namespace={{ . }}
            {{- end }}
            {{- range .Values.externalDNS.ingressClasses }}
            - {{ printf "--ingress-class=%s" . | quote }}
            {{- end }}
            {{- range .Values.externalDNS.serviceTypes }}
            - --service-type-filter={{ . }}
            {{- end }}
            {{- with .Values.externalDNS.gateway.name }}
            - {{ printf "--gateway-name=%s" . | quote }}
            {{- end }}
            {{- with .Values.externalDNS.gateway.namespace }}
            - --gateway-namespace={{ . }}
            {{- end }}
            {{- with .Values.externalDNS.gateway.labelFilter }}
            - {{ printf "--gateway-label-filter=%s" . | quote }}
            {{- end }}
            {{- if .Values.externalDNS.gateway.listenerSets }}
            - --gateway-listener-sets
            {{- end }}
            {{- with .Values.externalDNS.fqdnTemplate }}
            - {{ printf "--fqdn-template=%s" . | quote }}
            {{- end }}
            {{- range .Values.externalDNS.eventsEmit }}
            - --events-emit={{ . }}
            {{- end }}
            - --log-level={{ .Values.externalDNS.logLevel }}
            - --log-format={{ .Values.externalDNS.logFormat }}
            {{- range .Values.externalDNS.extraArgs }}
            {{- if not (and $.Values.drain (regexMatch "^--(source|label-filter|policy|interval|events|once)(=|$)" .)) }}
            - {{ . | quote }}
            {{- end }}
            {{- end }}
          env:
            # A variable, because releases before v0.23 have no limit, and no flag for it.
            - {name: EXTERNAL_DNS_WEBHOOK_PROVIDER_MAX_BODY_SIZE, value: "0"}
            {{- range $prefixes.env }}
            {{- if not (contains (toJson .name) (toJson $.Values.externalDNS.env)) }}
            - {{ toJson . }}
            {{- end }}
            {{- end }}
            {{- with .Values.externalDNS.txtEncryptSecret }}
            - {name: EXTERNAL_DNS_TXT_ENCRYPT_AES_KEY, valueFrom: {secretKeyRef: {name: {{ . | quote }}, key: key}}}
            {{- end }}
            {{- /* Also without a proxy in the values, because an admission webhook can add one. */}}
            {{- include "webhook.withNoProxy" (dict "env" .Values.externalDNS.env) | fromJsonArray | toYaml | nindent 12 }}
          ports:
            - {name: external-dns, containerPort: 7979, protocol: TCP}
          # Succeeds when external-dns has read all its sources and requested the records. Until then, the old pod is kept.
          startupProbe:
            httpGet: {path: "/readyz?require=external-dns", port: 8080}
            periodSeconds: 1
            failureThreshold: 600
          livenessProbe:
            httpGet: {path: /healthz, port: 7979}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /healthz, port: 7979}
            periodSeconds: 10
            timeoutSeconds: 5
          securityContext:
            {{- toYaml $sealed | nindent 12 }}
          resources:
            {{- toYaml .Values.externalDNS.resources | nindent 12 }}
        {{- with include "webhook.providers" (dict "root" . "sealed" $sealed "own" false) | trim }}
        {{- . | nindent 8 }}
        {{- end }}
        {{- if .coreDNS }}
        {{- include "webhook.coreDNSContainer" . | nindent 8 }}
        {{- end }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ include "webhook.fullname" . }}
        {{- range $i, $secret := .Values.secrets }}
        - name: secret-{{ $i }}
          secret:
            secretName: {{ $secret.secretName }}
            defaultMode: 0440
            {{- if $secret.optional }}
            optional: true
            {{- end }}
            {{- with $secret.items }}
            items:
              {{- toYaml . | nindent 14 }}
            {{- end }}
        {{- end }}
        {{- range $name, $provider := .Values.providers }}
        {{- range $i, $secret := $provider.secrets }}
        - name: provider-{{ $name }}-{{ $i }}
          secret: {{ merge (dict "secretName" $secret.secretName "defaultMode" 0440) (pick $secret "items" "optional") | toJson }}
        {{- end }}
        {{- end }}
        {{- if .coreDNS }}
        - {name: coredns-zones, emptyDir: {}}
        - name: coredns-config
          configMap: {name: {{ include "webhook.fullname" . }}, items: [{key: Corefile, path: Corefile}]}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if gt (int .Values.replicas) 1 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              {{- include "webhook.selector" . | nindent 14 }}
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
