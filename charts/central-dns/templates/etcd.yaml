{{- if not .Values.etcd.endpoints }}
{{- $name := include "central.fullname" . }}
{{- $who := list . "etcd" }}
{{- $rejoins := and (ne (toString .Values.etcd.rejoin) "Never") .Values.setup.enabled (gt (int .Values.etcd.replicas) 1) }}
{{- $members := list }}
{{- range $i, $host := (include "central.members" . | fromJson).hosts }}
{{- $members = append $members (printf "%s-etcd-%d=https://%s:2380" $name $i $host) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-etcd
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" $who | nindent 4 }}
spec:
  replicas: {{ .Values.etcd.replicas }}
  serviceName: {{ $name }}-etcd-members
  # Start all at once: the first alone would never have a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "central.selector" $who | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "central.labels" $who | nindent 8 }}
        {{- include "central.podLabels" . | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: etcd
        {{- include "central.evictable" (list dict "program") | nindent 8 }}
        {{- include "central.trustAnnotation" . | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        {{- include "central.podSecurityContext" . | nindent 8 }}
      {{- with include "central.pullSecrets" . | fromJsonArray }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      {{- if $rejoins }}
      initContainers:
        - name: copy-program
          image: {{ include "central.setupImage" . }}
          imagePullPolicy: {{ .Values.setup.image.pullPolicy }}
          args: [copy-program, /opt/spokedns/corednsconfig]
          securityContext:
            {{- include "central.securityContext" . | nindent 12 }}
          resources:
            {{- toYaml .Values.etcd.resources | nindent 12 }}
          volumeMounts:
            - {name: program, mountPath: /opt/spokedns}
      {{- end }}
      containers:
        - name: etcd
          image: {{ include "central.image" (dict "repository" .Values.etcd.image.repository "tag" .Values.etcd.image.tag "digest" .Values.etcd.image.digest) }}
          imagePullPolicy: {{ .Values.etcd.image.pullPolicy }}
          command:
            {{- if $rejoins }}
            # If the volume is empty, this decides whether etcd starts a new cluster or joins the existing one.
            - /opt/spokedns/corednsconfig
            - central-member
            - --root-cert-file=/etc/etcd-root/tls.crt
            - --root-key-file=/etc/etcd-root/tls.key
            - --
            {{- end }}
            - /usr/local/bin/etcd
          args:
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls=https://0.0.0.0:2379
            - --advertise-client-urls=https://$(POD_NAME).{{ $name }}-etcd-members.{{ .Release.Namespace }}.svc:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --initial-advertise-peer-urls=https://$(POD_NAME).{{ $name }}-etcd-members.{{ .Release.Namespace }}.svc:2380
            - --initial-cluster={{ join "," $members }}
            - --initial-cluster-token={{ .Release.Namespace }}-{{ $name }}
            - --listen-metrics-urls=http://0.0.0.0:2381
            # Clients must have a certificate from the CA. Without a password, its common name is the user.
            - --client-cert-auth
            - --trusted-ca-file=/etc/etcd-tls/ca.crt
            - --cert-file=/etc/etcd-tls/tls.crt
            - --key-file=/etc/etcd-tls/tls.key
            - --peer-client-cert-auth
            # The CA also signs the clients' certificates, and no permissions apply on the peer port. All members use one certificate,
            # which must have this name. Its common name depends on the issuer.
            - --peer-cert-allowed-hostname={{ first (include "central.members" . | fromJson).hosts }}
            - --peer-trusted-ca-file=/etc/etcd-tls/ca.crt
            - --peer-cert-file=/etc/etcd-tls/tls.crt
            - --peer-key-file=/etc/etcd-tls/tls.key
            - --auto-compaction-mode=periodic
            - --auto-compaction-retention=1h
            - --quota-backend-bytes={{ int64 .Values.etcd.quotaBytes }}
          {{- if not $rejoins }}
          # The runbook SpokednsCentralEtcdMemberDown creates this ConfigMap, to replace a member without restarting the others.
          envFrom:
            - configMapRef: {name: {{ $name }}-etcd-join, optional: true}
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # For etcdctl in this container.
            - {name: ETCDCTL_ENDPOINTS, value: "https://$(POD_NAME).{{ $name }}-etcd-members.{{ .Release.Namespace }}.svc:2379"}
            - {name: ETCDCTL_CACERT, value: /etc/etcd-tls/ca.crt}
            - {name: ETCDCTL_CERT, value: /etc/etcd-root/tls.crt}
            - {name: ETCDCTL_KEY, value: /etc/etcd-root/tls.key}
          ports:
            - {name: client, containerPort: 2379, protocol: TCP}
            - {name: peer, containerPort: 2380, protocol: TCP}
            - {name: metrics, containerPort: 2381, protocol: TCP}
          startupProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 15
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 15
          securityContext:
            {{- include "central.securityContext" . | nindent 12 }}
          resources:
            {{- toYaml .Values.etcd.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd}
            - {name: tls, mountPath: /etc/etcd-tls, readOnly: true}
            - {name: etcd-root, mountPath: /etc/etcd-root, readOnly: true}
            {{- if $rejoins }}
            - {name: program, mountPath: /opt/spokedns, readOnly: true}
            {{- end }}
      volumes:
        - name: tls
          {{- include "central.tlsVolume" (list . (include "central.etcdSecret" .)) | nindent 10 }}
        - name: etcd-root
          secret: {secretName: {{ include "central.rootSecret" . }}, defaultMode: 0440, optional: true}
        {{- if $rejoins }}
        - {name: program, emptyDir: {}}
        {{- end }}
      {{- with .Values.etcd.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.etcd.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- if .Values.etcd.affinity }}
        {{- toYaml .Values.etcd.affinity | nindent 8 }}
        {{- else }}
        {{- include "central.apart" $who | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        {{- include "central.storage" . | nindent 8 }}
---
# For connections between members, ready or not.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-etcd-members
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" (list . "etcd-members") | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "central.selector" $who | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client, protocol: TCP}
    - {name: peer, port: 2380, targetPort: peer, protocol: TCP}
    - {name: metrics, port: 2381, targetPort: metrics, protocol: TCP}
---
# For the clusters' webhooks.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-etcd
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" $who | nindent 4 }}
  {{- $service := dict
    "type" .Values.etcd.service.type "annotations" .Values.etcd.service.annotations
    "scope" (.Values.etcd.service.scope | default .Values.service.scope) }}
  {{- with include "central.scopedAnnotations" (dict "root" . "name" (print $name "-etcd") "values" $service) | fromJson }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.etcd.service.type }}
  {{- if eq .Values.etcd.service.type "LoadBalancer" }}
  {{- with .Values.etcd.service.loadBalancerIP }}
  loadBalancerIP: {{ . | quote }}
  {{- end }}
  {{- $inheritsPublicScope := and (not .Values.etcd.service.scope) (eq (toString .Values.service.scope) "public") }}
  {{- $inheritedRanges := ternary .Values.service.loadBalancerSourceRanges list $inheritsPublicScope }}
  {{- with .Values.etcd.service.loadBalancerSourceRanges | default $inheritedRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "central.secondSelector" $who | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client, protocol: TCP}
{{- if and .Values.podDisruptionBudget.enabled (or .Values.podDisruptionBudget.onSingleNode (not (include "central.hasSingleNode" .))) }}
---
{{ include "central.disruptionBudget" (list . (print $name "-etcd") (include "central.labels" $who) (include "central.selector" $who)) }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-etcd
  namespace: {{ .Release.Namespace | toYaml }}
  labels:
    {{- include "central.labels" $who | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "central.selector" $who | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: 2379, protocol: TCP}
      {{- with .Values.networkPolicy.etcdClients }}
      from:
        - podSelector:
            matchLabels:
              {{- include "central.selector" (list $ "coredns") | nindent 14 }}
        - podSelector:
            matchLabels:
              {{- include "central.selector" (list $ "setup") | nindent 14 }}
        - podSelector:
            matchLabels:
              {{- include "central.selector" (list $ "watch") | nindent 14 }}
        - podSelector:
            matchLabels:
              {{- include "central.selector" $who | nindent 14 }}
        {{- if $.Values.tls.createCA }}
        # It creates the users of joining clusters.
        - podSelector:
            matchLabels: {app.kubernetes.io/name: spokedns-corednsconfig}
        {{- end }}
        {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports:
        - {port: 2380, protocol: TCP}
      from:
        - podSelector:
            matchLabels:
              {{- include "central.selector" $who | nindent 14 }}
    - ports:
        - {port: 2381, protocol: TCP}
      from:
        {{- if .Values.networkPolicy.metricsFrom }}
        {{- toYaml .Values.networkPolicy.metricsFrom | nindent 8 }}
        {{- else }}
        - namespaceSelector: {}
        {{- end }}
{{- end }}
{{- end }}
