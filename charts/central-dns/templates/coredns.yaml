{{- $name := include "central.fullname" . }}
{{- $who := list . "coredns" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" $who | nindent 4 }}
spec:
  replicas: {{ .Values.coredns.replicas }}
  # Start the new replica before the old one stops.
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector:
    matchLabels:
      {{- include "central.selector" $who | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "central.labels" $who | nindent 8 }}
        {{- include "central.podLabels" . | nindent 8 }}
      {{- if or .Values.tls.trustedCAs .Values.server.zoneFiles }}
      annotations:
        {{- with .Values.server.zoneFiles }}
        # A running CoreDNS ignores a changed file with the same serial.
        checksum/zones: {{ toJson . | sha256sum | trunc 16 | quote }}
        {{- end }}
        {{- include "central.trustAnnotation" . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      dnsPolicy: ClusterFirst
      securityContext:
        {{- include "central.podSecurityContext" . | nindent 8 }}
      {{- with include "central.pullSecrets" . | fromJsonArray }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      containers:
        - name: coredns
          image: {{ include "central.image" (dict "repository" .Values.coredns.image.repository "tag" .Values.coredns.image.tag "digest" .Values.coredns.image.digest) }}
          imagePullPolicy: {{ .Values.coredns.image.pullPolicy }}
          args: [-conf, /etc/coredns/Corefile]
          ports:
            - {name: dns, containerPort: 1053, protocol: UDP}
            - {name: dns-tcp, containerPort: 1053, protocol: TCP}
            {{- if .Values.server.tlsSecret }}
            - {name: dns-tls, containerPort: 1853, protocol: TCP}
            - {name: dns-https, containerPort: 1443, protocol: TCP}
            {{- end }}
            - {name: metrics, containerPort: 9153, protocol: TCP}
          startupProbe:
            httpGet: {path: /health, port: 8080}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /health, port: 8080}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /ready, port: 8181}
            periodSeconds: 5
            timeoutSeconds: 5
          {{- if semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version }}
          lifecycle:
            # CoreDNS disconnects from etcd before its lameduck time begins, so every node must have learned by then that this pod stops.
            preStop: {sleep: {seconds: 10}}
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            # CoreDNS has this file capability in its image, and does not start without it.
            capabilities: {drop: [ALL], add: [NET_BIND_SERVICE]}
          resources:
            {{- toYaml .Values.coredns.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/coredns, readOnly: true}
            - {name: etcd-client, mountPath: /etc/etcd-client, readOnly: true}
            {{- if .Values.server.tlsSecret }}
            - {name: dns-tls, mountPath: /etc/dns-tls, readOnly: true}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ $name }}
            items:
              - {key: Corefile, path: Corefile}
              {{- range .Values.server.zoneFiles }}
              - {key: zone.{{ .zone }}, path: zones/{{ .zone }}}
              {{- end }}
        - name: etcd-client
          {{- include "central.tlsVolume" (list . (include "central.coreDNSSecret" .)) | nindent 10 }}
        {{- with .Values.server.tlsSecret }}
        - name: dns-tls
          secret: {secretName: {{ . }}, defaultMode: 0440}
        {{- end }}
      {{- with .Values.coredns.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.coredns.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- if .Values.coredns.affinity }}
        {{- toYaml .Values.coredns.affinity | nindent 8 }}
        {{- else }}
        {{- include "central.apart" $who | nindent 8 }}
        {{- end }}
---
{{- $service := dict
  "root" . "name" $name "values" .Values.service "path" "service"
  "labels" (include "central.labels" $who) "selector" (include "central.selector" $who) }}
{{- if .Values.server.tlsSecret }}
{{- $_ := set $service "tcpPorts" (list (dict "name" "dns-tls" "port" 853) (dict "name" "dns-https" "port" 443)) }}
{{- $_ := set $service "tcpUse" "server.tlsSecret" }}
{{- end }}
{{ include "central.dnsService" $service }}
---
# Separate, so that the load balancer does not publish metrics.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-metrics
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" (list . "metrics") | nindent 4 }}
spec:
  clusterIP: None
  selector:
    {{- include "central.secondSelector" $who | nindent 4 }}
  ports:
    - {name: metrics, port: 9153, targetPort: metrics, protocol: TCP}
{{- if and .Values.podDisruptionBudget.enabled (or .Values.podDisruptionBudget.onSingleNode (not (include "central.hasSingleNode" .))) }}
---
{{ include "central.disruptionBudget" (list . $name (include "central.labels" $who) (include "central.selector" $who)) }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" $who | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "central.selector" $who | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # DNS queries, from everywhere: the load balancer restricts them.
    - ports:
        - {port: 1053, protocol: UDP}
        - {port: 1053, protocol: TCP}
        {{- if .Values.server.tlsSecret }}
        - {port: 1853, protocol: TCP}
        - {port: 1443, protocol: TCP}
        {{- end }}
    - ports:
        - {port: 9153, protocol: TCP}
        - {port: 8080, protocol: TCP}
        - {port: 8181, protocol: TCP}
      from:
        {{- if .Values.networkPolicy.metricsFrom }}
        {{- toYaml .Values.networkPolicy.metricsFrom | nindent 8 }}
        {{- else }}
        - namespaceSelector: {}
        {{- end }}
{{- end }}
