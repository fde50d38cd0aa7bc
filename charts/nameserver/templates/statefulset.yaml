{{- $name := include "nameserver.fullname" . }}
{{- range (include "nameserver.sets" . | fromJson).sets }}
{{- $who := list $ .component }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .name }}
  namespace: {{ $.Release.Namespace | toYaml }}
  labels:
    {{- include "nameserver.labels" $who | nindent 4 }}
spec:
  replicas: {{ .replicas }}
  serviceName: {{ $name }}-servers
  # With Parallel, an upgrade would stop the next server too early.
  podManagementPolicy: OrderedReady
  # Time for every node to learn that a server is back.
  minReadySeconds: 5
  selector:
    matchLabels:
      {{- include "nameserver.selector" $who | nindent 6 }}
  template:
    metadata:
      annotations:
        # Changed files are read by new pods.
        checksum/config: {{ include "nameserver.files" $ | sha256sum }}
        {{- include "nameserver.evictable" (list $.Values.podAnnotations "run") | nindent 8 }}
      labels:
        {{- include "nameserver.selector" $who | nindent 8 }}
        {{- include "nameserver.podLabels" $ | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        {{- toYaml (merge (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) ($.Values.podSecurityContext | default dict)) | nindent 8 }}
      {{- with include "nameserver.pullSecrets" $ | fromJsonArray }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.priorityClassName }}
      priorityClassName: {{ . | toYaml }}
      {{- end }}
      containers:
        - name: named
          image: {{ include "nameserver.image" $ }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          command: [named, -g, -n, {{ $.Values.threads | quote }}, -c, /etc/nameserver/config/named.conf]
          ports:
            - {name: dns, containerPort: 5353, protocol: UDP}
            - {name: dns-tcp, containerPort: 5353, protocol: TCP}
            - {name: control, containerPort: 9953, protocol: TCP}
          startupProbe:
            exec: {command: [sh, /etc/nameserver/config/loaded]}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 600 # loading many zones takes time
          livenessProbe:
            exec: {command: [rndc, -c, /etc/nameserver/config/rndc.conf, status]}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            exec: {command: [sh, /etc/nameserver/config/ready]}
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            # Answer until every node has learned that this pod stops.
            preStop: {exec: {command: [sleep, "5"]}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            {{- toYaml $.Values.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/nameserver/config, readOnly: true}
            - {name: tsig, mountPath: /etc/nameserver/tsig, readOnly: true}
            - {name: control, mountPath: /etc/nameserver/control, readOnly: true}
            {{- if $.Values.tsig.moreSecret }}
            - {name: more, mountPath: /etc/nameserver/more, readOnly: true}
            {{- end }}
            - {name: run, mountPath: /run/named}
            - {name: zones, mountPath: /var/cache/bind}
        {{- with $.Values.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        - name: tsig
          secret: {secretName: {{ include "nameserver.tsigSecret" $ }}, defaultMode: 0440}
        - name: control
          secret: {secretName: {{ include "nameserver.controlSecret" $ }}, defaultMode: 0440}
        {{- with $.Values.tsig.moreSecret }}
        - name: more
          secret: {secretName: {{ . }}, defaultMode: 0440}
        {{- end }}
        - name: run
          emptyDir: {}
      {{- with $.Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- if $.Values.affinity }}
        {{- toYaml $.Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "nameserver.selector" (list $ "") | nindent 20 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: zones
      spec:
        {{- include "nameserver.storage" (list $ .name) | nindent 8 }}
{{- end }}
{{- if and .Values.podDisruptionBudget.enabled (or .Values.podDisruptionBudget.onSingleNode (not (include "nameserver.hasSingleNode" .))) }}
---
{{ include "nameserver.disruptionBudget" (list . $name (include "nameserver.labels" (list . "")) (include "nameserver.selector" (list . ""))) }}
{{- end }}
