{{- $centralMode := include "corednsconfig.centralMode" . -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "corednsconfig.fullname" . }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "corednsconfig.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "corednsconfig.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "corednsconfig.labels" . | nindent 8 }}
        {{- include "corednsconfig.podLabels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "corednsconfig.serviceAccountName" . }}
      enableServiceLinks: false
      securityContext:
        {{- toYaml (merge (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) (.Values.podSecurityContext | default dict)) | nindent 8 }}
      {{- with include "corednsconfig.pullSecrets" . | fromJsonArray }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      containers:
        - name: corednsconfig
          image: {{ include "corednsconfig.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - run
            - --lease={{ .Values.lease }}
            {{- with .Values.secretsNamespace }}
            - --secrets-namespace={{ . }}
            {{- end }}
            {{- range .Values.sources }}
            - --source={{ . }}
            {{- end }}
            - --annotation={{ .Values.annotation }}
            - --discover={{ .Values.discover }}
            - --resync={{ .Values.resync }}
            - --parallel={{ .Values.parallel }}
            {{- with .Values.externalDNS.chart }}
            - {{ printf "--external-dns-chart=%s" . | quote }}
            {{- end }}
            {{- with .Values.externalDNS.repository }}
            - {{ printf "--external-dns-repository=%s" . | quote }}
            {{- end }}
            {{- with .Values.externalDNS.version }}
            - {{ printf "--external-dns-version=%s" . | quote }}
            {{- end }}
            {{- with .Values.externalDNS.path }}
            - {{ printf "--external-dns-path=%s" . | quote }}
            {{- end }}
            {{- if .Values.externalDNS.credentialsSecret }}
            - --external-dns-credentials=/etc/charts
            {{- end }}
            {{- if $centralMode }}
            - --central-config=/etc/central/central.yaml
            - --central-ca=/etc/central-ca
            {{- end }}
            - --log-level={{ .Values.logLevel }}
            - --log-format={{ .Values.logFormat }}
            {{- range .Values.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env:
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            {{- if eq $centralMode "Leave" }}
            - {name: CENTRAL_MODE, value: Leave}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080, protocol: TCP}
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
      {{- if or .Values.externalDNS.credentialsSecret $centralMode }}
          volumeMounts:
            {{- if .Values.externalDNS.credentialsSecret }}
            - {name: charts, mountPath: /etc/charts, readOnly: true}
            {{- end }}
            {{- if $centralMode }}
            - {name: central, mountPath: /etc/central, readOnly: true}
            - {name: central-ca, mountPath: /etc/central-ca, readOnly: true}
            {{- end }}
      volumes:
        {{- with .Values.externalDNS.credentialsSecret }}
        - name: charts
          secret: {secretName: {{ . }}}
        {{- end }}
        {{- if $centralMode }}
        - name: central
          configMap:
            name: {{ include "corednsconfig.joinConfigMap" . | quote }}
            optional: {{ not .Values.join }}
        - name: central-ca
          secret: {secretName: {{ include "corednsconfig.joinCASecret" . | quote }}, optional: {{ not .Values.join }}}
        {{- end }}
      {{- end }}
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
                    {{- include "corednsconfig.selector" . | nindent 20 }}
        {{- end }}
