{{- include "ipcontroller.forEachLine" (list . "ipcontroller.line.deployment") }}
{{- define "ipcontroller.line.deployment" }}
{{- if or (eq .Values.ipv4.mode "interface") (eq .Values.ipv6.mode "interface") (and (eq .Values.ipv6.mode "prefix") .Values.ipv6.interface) }}
{{- if not .Values.hostNetwork }}
{{- fail (print (.Path | default "") "hostNetwork: false: must be true, to read the node's interfaces instead of the pod's") }}
{{- end }}
{{- end }}
{{- if and (eq .Values.ipv4.mode "off") (eq .Values.ipv6.mode "off") }}
{{- fail (print (.Path | default "") "ipv4.mode: off: must be another mode, because ipv6.mode is off, too") }}
{{- end }}
{{- $secrets := list }}
{{- range $i, $url := .Values.updateURLs }}
{{- if has .secretName $secrets }}
{{- fail (printf "updateURLs[%d].secretName: %s: must be listed only once" $i .secretName) }}
{{- end }}
{{- $secrets = append $secrets .secretName }}
{{- range without (regexFindAll "\\{[\\w-]+\\}" (.post | default "") -1) "{ipv4}" "{ipv6}" }}
{{- fail (printf "updateURLs[%d].post: placeholder %s: must be {ipv4} or {ipv6}" $i .) }}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "ipcontroller.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "ipcontroller.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas | default (ternary 1 2 .Values.hostNetwork) }}
  {{- if .Values.hostNetwork }}
  # A new pod needs the ports of an old one, unless a node is free.
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  {{- end }}
  selector:
    matchLabels:
      {{- include "ipcontroller.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "ipcontroller.labels" . | nindent 8 }}
        {{- include "ipcontroller.podLabels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "ipcontroller.serviceAccountName" . }}
      enableServiceLinks: false
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      securityContext:
        {{- toYaml (merge (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) (.Values.podSecurityContext | default dict)) | nindent 8 }}
      {{- with include "ipcontroller.pullSecrets" . | fromJsonArray }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      containers:
        - name: ipcontroller
          image: {{ include "ipcontroller.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - --config-map={{ .Values.configMap }}
            - --lease={{ .Values.lease }}
            {{- with .Line }}
            - --line={{ . }}
            {{- end }}
            - --ipv4-mode={{ .Values.ipv4.mode }}
            {{- range .Values.ipv4.sources }}
            - {{ printf "--ipv4-sources=%s" . | quote }}
            {{- end }}
            {{- with .Values.ipv4.bind }}
            - {{ printf "--ipv4-bind=%s" . | quote }}
            {{- end }}
            {{- with .Values.ipv4.address }}
            - --ipv4-address={{ . }}
            {{- end }}
            {{- with .Values.ipv4.service }}
            - --ipv4-service={{ . }}
            {{- end }}
            {{- with .Values.ipv4.interface }}
            - --ipv4-interface={{ . }}
            {{- end }}
            {{- with .Values.ipv4.within }}
            - --ipv4-within={{ . }}
            {{- end }}
            - --ipv6-mode={{ .Values.ipv6.mode }}
            {{- range .Values.ipv6.sources }}
            - {{ printf "--ipv6-sources=%s" . | quote }}
            {{- end }}
            {{- with .Values.ipv6.bind }}
            - {{ printf "--ipv6-bind=%s" . | quote }}
            {{- end }}
            {{- with .Values.ipv6.address }}
            - --ipv6-address={{ . }}
            {{- end }}
            {{- with .Values.ipv6.service }}
            - --ipv6-service={{ . }}
            {{- end }}
            {{- with .Values.ipv6.interface }}
            - --ipv6-interface={{ . }}
            {{- end }}
            {{- with .Values.ipv6.within }}
            - --ipv6-within={{ . }}
            {{- end }}
            {{- if or (eq .Values.ipv6.mode "prefix") (ne (.Values.ipv6.prefixBits | default 64 | int) 64) }}
            - --ipv6-prefix-bits={{ .Values.ipv6.prefixBits }}
            {{- end }}
            {{- if eq .Values.ipv6.mode "prefix" }}
            - --ipv6-host-id={{ required (print (.Path | default "") "ipv6.hostId: must be the lower bits of the address in mode prefix, such as ::53. To detect only the prefix, use mode echo or interface") .Values.ipv6.hostId }}
            {{- end }}
            - --need={{ .Values.need }}
            {{- with .Values.router }}
            - {{ printf "--router=%s" . | quote }}
            {{- end }}
            {{- range .Values.names }}
            - --names={{ . }}
            {{- end }}
            {{- range .Values.nameServers }}
            - {{ printf "--name-servers=%s" . | quote }}
            {{- end }}
            {{- range .Values.updateURLs }}
            {{- /* Kubernetes expands $(NAME) and $$ in arguments. */}}
            - {{ printf "--update-urls=%s" (list .secretName .post | compact | join "=") | replace "$" "$$" | quote }}
            {{- if .refresh }}
            - --update-url-refresh={{ .secretName }}={{ .refresh }}
            {{- end }}
            {{- end }}
            {{- if ne (.Values.port | default 8080 | int) 8080 }}
            - --listen=:{{ .Values.port }}
            {{- end }}
            - --log-level={{ .Values.logLevel }}
            - --log-format={{ .Values.logFormat }}
            {{- range .Values.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            {{- if or .Values.openPages (and .Values.service.enabled (ne .Values.service.type "ClusterIP")) }}
            - {name: OPEN_PAGES, value: "true"}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: {{ .Values.port | default 8080 }}, protocol: TCP}
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "ipcontroller.selector" . | nindent 20 }}
        {{- end }}
{{- end }}
