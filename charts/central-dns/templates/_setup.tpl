{{- /* The spec of a pod that runs central-setup: include "central.setupPod" (list . FLAG …). */ -}}
{{- define "central.setupPod" -}}
{{- $flags := rest . -}}
{{- with first . -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  {{- include "central.podSecurityContext" . | nindent 2 }}
{{- with include "central.pullSecrets" . | fromJsonArray }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | toYaml }}
{{- end }}
containers:
  - name: setup
    image: {{ include "central.setupImage" . }}
    imagePullPolicy: {{ .Values.setup.image.pullPolicy }}
    args:
      - central-setup
      - --config=/etc/spokedns/central.yaml
      {{- range (include "central.endpoints" . | fromJson).urls }}
      - --endpoints={{ . }}
      {{- end }}
      - --tls-ca-file=/etc/etcd-root/ca.crt
      - --tls-cert-file=/etc/etcd-root/tls.crt
      - --tls-key-file=/etc/etcd-root/tls.key
      {{- if .Values.setup.passwordsSecret }}
      - --passwords=/etc/etcd-passwords
      {{- end }}
      - --timeout=4m
      {{- range $flags }}
      - {{ . }}
      {{- end }}
    terminationMessagePolicy: FallbackToLogsOnError
    securityContext:
      {{- include "central.securityContext" . | nindent 6 }}
    resources:
      {{- toYaml .Values.setup.resources | nindent 6 }}
    volumeMounts:
      - {name: config, mountPath: /etc/spokedns, readOnly: true}
      - {name: etcd-root, mountPath: /etc/etcd-root, readOnly: true}
      {{- if .Values.setup.passwordsSecret }}
      - {name: passwords, mountPath: /etc/etcd-passwords, readOnly: true}
      {{- end }}
volumes:
  - name: config
    configMap:
      name: {{ include "central.fullname" . }}
      items: [{key: central.yaml, path: central.yaml}]
  - name: etcd-root
    {{- include "central.tlsVolume" (list . (include "central.rootSecret" .)) | nindent 4 }}
  {{- with .Values.setup.passwordsSecret }}
  - name: passwords
    secret: {secretName: {{ . }}, defaultMode: 0440}
  {{- end }}
{{- end }}
{{- end }}
