apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "zonecontroller.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "zonecontroller.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas | default (ternary 1 2 .Values.hostNetwork) }}
  {{- if .Values.hostNetwork }}
  # A new pod needs the ports of an old one, unless a node is free.
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  {{- end }}
  selector:
    matchLabels:
      {{- include "zonecontroller.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "zonecontroller.labels" . | nindent 8 }}
        {{- include "zonecontroller.podLabels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "zonecontroller.serviceAccountName" . }}
      enableServiceLinks: false
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      securityContext:
        {{- toYaml (merge (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) (.Values.podSecurityContext | default dict)) | nindent 8 }}
      {{- with include "zonecontroller.pullSecrets" . | fromJsonArray }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      containers:
        - name: zonecontroller
          image: {{ include "zonecontroller.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - run
            - --lease={{ .Values.lease }}
            - --zones={{ .Values.parallel }}
            - --poll={{ .Values.poll }}
            - --probe={{ .Values.probe }}
            - --transfer-listen=:{{ .Values.transfer.port }}
            {{- with .Values.transfer.advertise }}
            - {{ printf "--transfer-advertise=%s" . | quote }}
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
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            {{- if and .Values.removal.enabled .Values.rbac.create }}
            - {name: DEPLOYMENT, value: {{ include "zonecontroller.fullname" . | quote }}}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: {{ .Values.port | default 8080 }}, protocol: TCP}
            - {name: transfer, containerPort: {{ .Values.transfer.port }}, protocol: TCP}
            - {name: transfer-udp, containerPort: {{ .Values.transfer.port }}, protocol: UDP}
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
                    {{- include "zonecontroller.selector" . | nindent 20 }}
        {{- end }}
