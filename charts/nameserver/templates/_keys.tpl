{{- /* The Secret with a key. use is tsig or control. */ -}}
{{- define "nameserver.secret" -}}
{{- $key := printf "key %q { algorithm hmac-sha256; secret %q; };" .use .secret -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "nameserver.fullname" .root }}-{{ .use }}
  namespace: {{ .root.Release.Namespace | toYaml }}
  labels:
    {{- if .isHook }}
    {{- include "nameserver.selector" (list .root "") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1" # before the webhook's check Job, which reads the key
    {{- else }}
    {{- /* Argo CD could prune a Secret with the label app.kubernetes.io/instance. */ -}}
    {{- include "nameserver.mark" .root | nindent 4 }}
    {{- end }}
stringData:
  key: |
    {{ $key }}
  {{- if eq .use "control" }}
  control.conf: |
    {{ $key }}
    controls {
        inet * port 9953 allow { any; } keys { "control"; };
        inet :: port 9953 allow { any; } keys { "control"; };
    };
  {{- end }}
{{- end }}

{{- /* The Job that creates keys, with its permission: include "nameserver.keysJob" (list . (list "tsig")). It cannot change a Secret. */ -}}
{{- define "nameserver.keysJob" -}}
{{- $ := first . -}}
{{- $name := printf "%s-keys" (include "nameserver.fullname" $) -}}
{{- $metadata := dict "name" $name "namespace" $.Release.Namespace "labels" (include "nameserver.labels" (list $ "keys") | fromYaml) -}}
{{- $pod := include "nameserver.keysPod" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- toYaml $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace | toYaml }}}
{{- if $.Values.networkPolicy.enabled }}
{{- $pods := pick (fromYaml $pod).metadata.labels "app.kubernetes.io/name" "app.kubernetes.io/instance" }}
{{- include "nameserver.jobPolicy" (dict "metadata" $metadata "pods" $pods) }}
{{- end }}
---
# The name has a hash, because the pod of a Job is immutable. The Job is kept, because GitOps would create it again.
apiVersion: batch/v1
kind: Job
metadata:
  {{- toYaml (set $metadata "name" (printf "%s-%s" $name (sha256sum $pod | trunc 6))) | nindent 2 }}
spec:
  template:
    {{- $pod | nindent 4 }}
{{- end }}

{{- /* The pod of that Job. The image of kubectl has no shell, so the image of BIND writes the manifests. */ -}}
{{- define "nameserver.keysPod" -}}
{{- $ := first . -}}
{{- $uses := last . -}}
{{- $name := include "nameserver.fullname" $ -}}
{{- $sealed := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
metadata:
  # With a sidecar, the Job would not complete.
  annotations:
    {{- toYaml (merge (dict "sidecar.istio.io/inject" "false" "linkerd.io/inject" "disabled") ($.Values.podAnnotations | default dict)) | nindent 4 }}
  labels:
    app.kubernetes.io/name: spokedns-nameserver-keys
    app.kubernetes.io/instance: {{ $.Release.Name | toYaml }}
    {{- include "nameserver.jobLabels" $ | nindent 4 }}
spec:
  restartPolicy: Never
  serviceAccountName: {{ $name }}-keys
  enableServiceLinks: false
  securityContext:
    {{- toYaml (merge (dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault")) ($.Values.podSecurityContext | default dict)) | nindent 4 }}
  {{- with include "nameserver.pullSecrets" $ | fromJsonArray }}
  imagePullSecrets: {{ toJson . }}
  {{- end }}
  {{- range $field := list "priorityClassName" "nodeSelector" "tolerations" }}
  {{- with index $.Values $field }}
  {{ $field }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  initContainers:
    - name: generate
      image: {{ include "nameserver.image" $ }}
      imagePullPolicy: {{ $.Values.image.pullPolicy }}
      workingDir: /keys
      command:
        - sh
        - -ec
        - |
          # kubectl fails without any object. This one is only a query.
          echo '{"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}' >query.json
          {{- range $uses }}
          if [ ! -e /existing/{{ . }}/key ]; then
          secret=$(head -c 32 /dev/urandom | base64)
          [ ${#secret} = 44 ]
          cat >{{ . }}.yaml <<END
          {{- include "nameserver.secret" (dict "root" $ "use" . "secret" "$secret" "isHook" false) | nindent 10 }}
          END
          fi
          {{- end }}
      env:
        - {name: TMPDIR, value: /keys} # some shells store a here-document in a file
      securityContext: {{ toJson $sealed }}
      resources: {{ toJson $.Values.resources }}
      volumeMounts:
        - {name: keys, mountPath: /keys}
        {{- range $uses }}
        - {name: {{ . }}, mountPath: /existing/{{ . }}, readOnly: true}
        {{- end }}
  containers:
    - name: create
      image: {{ $.Values.kubectl.image.repository }}:{{ $.Values.kubectl.image.tag }}
      args: [create, --validate=false, --filename=/keys]
      env:
        - {name: NO_PROXY, value: "*"} # an admission webhook can add a proxy, which cannot reach the API server
      securityContext: {{ toJson $sealed }}
      resources: {{ toJson $.Values.resources }}
      volumeMounts:
        - {name: keys, mountPath: /keys, readOnly: true}
  volumes:
    - name: keys
      emptyDir: {medium: Memory}
    {{- range $uses }}
    - name: {{ . }}
      secret: {secretName: {{ $name }}-{{ . }}, optional: true, defaultMode: 0440}
    {{- end }}
{{- end }}
