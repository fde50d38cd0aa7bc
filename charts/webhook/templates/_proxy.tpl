{{- /* The variables of a list that name a proxy, as JSON. */ -}}
{{- define "webhook.proxies" -}}
{{- $proxies := list -}}
{{- range . -}}
{{- if has (upper .name) (list "HTTPS_PROXY" "HTTP_PROXY") -}}{{- $proxies = append $proxies . -}}{{- end -}}
{{- end -}}
{{- toJson $proxies -}}
{{- end }}

{{- /* The variables (env) of a container with another program than ours, as JSON. Its NO_PROXY also has the hosts that our programs add
themselves. Kubernetes replaces each $(NAME) with an earlier variable or one of envFrom. An unknown one stays, and matches no host. */ -}}
{{- define "webhook.withNoProxy" -}}
{{- $env := list -}}
{{- $hosts := ternary (list "$(NO_PROXY)" "$(no_proxy)") list (not (empty .envFrom)) -}}
{{- range .env -}}
{{- if not (has .name (list "NO_PROXY" "no_proxy")) -}}
{{- $env = append $env . -}}
{{- else if .valueFrom -}}
{{- /* Server-side apply rejects a second variable with the same name. */ -}}
{{- $env = append $env (dict "name" (print "OWN_" .name) "valueFrom" .valueFrom) -}}
{{- $hosts = append $hosts (printf "$(OWN_%s)" .name) -}}
{{- else -}}
{{- $hosts = append $hosts .value -}}
{{- end -}}
{{- end -}}
{{- $hosts = concat $hosts (list "$(KUBERNETES_SERVICE_HOST)" "kubernetes.default" ".svc" ".cluster.local") -}}
{{- $hosts = concat $hosts (list "169.254.0.0/16" "fd00:ec2::/32" "metadata.google.internal") -}}
{{- $env = append $env (dict "name" "NO_PROXY" "value" (compact $hosts | join ",")) -}}
{{- if .envFrom -}}
{{- /* Some programs prefer this spelling, which envFrom may set. */ -}}
{{- $env = append $env (dict "name" "no_proxy" "value" "$(NO_PROXY)") -}}
{{- end -}}
{{- toJson $env -}}
{{- end }}

{{- /* The variables of a provider, as JSON. One of external-dns's providers for a service on the Internet uses the webhook's proxy, unless
it has its own. All others may have their server in the local network. */ -}}
{{- define "webhook.providerEnv" -}}
{{- $env := .provider.env | default list -}}
{{- $mayBeLocal := or .provider.image (has .name (list "coredns" "inmemory" "pdns" "pihole" "rfc2136" "skydns")) -}}
{{- $inherited := include "webhook.proxies" .root.Values.webhook.env | fromJsonArray -}}
{{- if and $inherited (not $mayBeLocal) (not (include "webhook.proxies" $env | fromJsonArray)) -}}
{{- range .root.Values.webhook.env -}}
{{- if and (eq (upper .name) "NO_PROXY") (not (contains (toJson .name) (toJson $env))) -}}{{- $env = append $env . -}}{{- end -}}
{{- end -}}
{{- $env = concat $env $inherited -}}
{{- end -}}
{{- if include "webhook.proxies" $env | fromJsonArray -}}
{{- include "webhook.withNoProxy" (dict "env" $env "envFrom" .provider.envFrom) -}}
{{- else -}}
{{- toJson $env -}}
{{- end -}}
{{- end }}

{{- /* The ports of the pod's proxies, as a JSON list. That of a URL in a Secret or ConfigMap is unknown. */ -}}
{{- define "webhook.proxyPorts" -}}
{{- $env := concat (.Values.webhook.env | default list) (.Values.externalDNS.env | default list) -}}
{{- range .Values.providers -}}{{- $env = concat $env (.env | default list) -}}{{- end -}}
{{- $ports := list -}}
{{- range include "webhook.proxies" $env | fromJsonArray -}}
{{- with .value -}}
{{- $ports = append $ports (include "webhook.port" . | default (ternary 1080 80 (hasPrefix "socks" .)) | int) -}}
{{- end -}}
{{- end -}}
{{- uniq $ports | toJson -}}
{{- end }}
