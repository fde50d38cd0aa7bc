{{- define "webhook.fullname" -}}
{{- $name := printf "%s-webhook" (.Release.Name | trunc 42 | trimSuffix "-") -}}
{{- if and (gt (len .Release.Name) 42) (not .Values.fullnameOverride) -}}
{{- /* A release gets a hash only if another one has the shortened name, and then keeps it: installed objects are never renamed. */ -}}
{{- $hashed := printf "%s-%s-webhook" (.Release.Name | trunc 35 | trimAll "-.") (sha256sum .Release.Name | trunc 6) -}}
{{- $owner := dig "metadata" "annotations" "meta.helm.sh/release-name" .Release.Name (lookup "v1" "ConfigMap" .Release.Namespace $name) -}}
{{- if or (ne $owner .Release.Name) (lookup "v1" "ConfigMap" .Release.Namespace $hashed) -}}{{- $name = $hashed -}}{{- end -}}
{{- end -}}
{{- .Values.fullnameOverride | default $name -}}
{{- end }}

{{- define "webhook.selector" -}}
app.kubernetes.io/name: spokedns-webhook
app.kubernetes.io/instance: {{ .Release.Name | toYaml }}
{{- end }}

{{- define "webhook.labels" -}}
{{ include "webhook.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/part-of: spokedns
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- /* Labels of the webhook's pods, in this chart or another one. */ -}}
{{- define "webhook.pods" -}}
{{- if .Values.companionOnly -}}
{{- toYaml .Values.companion.podLabels -}}
{{- else -}}
{{- include "webhook.selector" . -}}
{{- end -}}
{{- end }}

{{- define "webhook.serviceAccountName" -}}
{{- if and .Values.companionOnly (not .Values.serviceAccount.name) -}}
{{- fail "serviceAccount.name: must be the ServiceAccount of the other chart's pod with companionOnly, such as external-dns" -}}
{{- end -}}
{{- .Values.serviceAccount.name | default (include "webhook.fullname" .) -}}
{{- end }}

{{- define "webhook.image" -}}
{{- $registry := .Values.global.spokednsRegistry | default "" | trimSuffix "/" -}}
{{- $repository := .Values.image.repository | default (and $registry (print $registry "/webhook")) | required "global.spokednsRegistry: must be the registry to which you have pushed the images, such as registry.example.org/spokedns, unless you set image.repository" -}}
{{- if .Values.image.digest -}}
{{- printf "%s@%s" $repository .Values.image.digest -}}
{{- else -}}
{{- printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) -}}
{{- end -}}
{{- end }}

{{- define "webhook.externalDNSImage" -}}
{{- if .Values.externalDNS.image.digest -}}
{{- printf "%s@%s" .Values.externalDNS.image.repository .Values.externalDNS.image.digest -}}
{{- else -}}
{{- printf "%s:%s" .Values.externalDNS.image.repository (required "externalDNS.image.tag: must be a release of external-dns, such as v0.24.0, unless there is a digest" .Values.externalDNS.image.tag) -}}
{{- end -}}
{{- end }}

{{- /* Where the webhook listens. With providers it is another port, because external-dns as a server always uses 8888. */ -}}
{{- define "webhook.listen" -}}127.0.0.1:{{ ternary 8887 8888 (not (empty .Values.providers)) }}{{- end }}

{{- /* Containers of the providers: external-dns's own (sidecars, which must start before the webhook and stop after it), or those with
other images. Some of these use the webhook's port for health checks, and continue without if it is in use. */ -}}
{{- define "webhook.providers" -}}
{{- $root := .root -}}
{{- $ports := dict -}}
{{- range $name, $provider := $root.Values.providers }}
{{- $port := $provider.port | default 8888 | toString -}}
{{- with get $ports $port -}}
{{- if or $provider.image (get $root.Values.providers .).image -}}
{{- fail (printf "providers.%s: port %s is already used by providers.%s; set another port, such as 8889, as providers.%s.port and for its image, usually as SERVER_PORT in env (docs/backends/services.md)" $name $port . (ternary . $name (empty $provider.image))) -}}
{{- end -}}
{{- fail (printf "providers.%s: port %s is already used by providers.%s; external-dns's own providers have no other port, so install one of them in a second release" $name $port .) -}}
{{- end -}}
{{- $_ := set $ports $port $name -}}
{{- if eq (empty $provider.image) $.own }}
{{- $args := $provider.args | default list }}
{{- $env := include "webhook.providerEnv" (dict "root" $root "name" $name "provider" $provider) | fromJsonArray }}
{{- $isServedByUs := and $.own $provider.port }}
{{- if $.own }}
{{- $args = concat (include "webhook.providerArgs" (dict "root" $root "name" $name) | fromYamlArray) $args }}
{{- end }}
{{- if and $.own (not $isServedByUs) }}
{{- $env = prepend $env (dict "name" "EXTERNAL_DNS_WEBHOOK_PROVIDER_MAX_BODY_SIZE" "value" "0") }}
{{- $timeout := "EXTERNAL_DNS_WEBHOOK_PROVIDER_WRITE_TIMEOUT" }}
{{- $given := false }}
{{- range $env }}{{ $given = or $given (eq .name $timeout) }}{{ end }}
{{- if not $given }}
{{- $env = prepend $env (dict "name" $timeout "value" (include "webhook.providerTimeout" $root)) }}
{{- end }}
{{- end }}
- name: provider-{{ $name }}
  {{- if $.own }}
  restartPolicy: Always
  {{- end }}
  {{- if $isServedByUs }}
  image: {{ include "webhook.image" $root }}
  imagePullPolicy: {{ $root.Values.image.pullPolicy }}
  {{- else if $.own }}
  image: {{ include "webhook.externalDNSImage" $root }}
  imagePullPolicy: {{ $root.Values.externalDNS.image.pullPolicy }}
  {{- else }}
  image: {{ $provider.image | quote }}
  {{- end }}
  {{- with $args }}
  args:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $env }}
  env:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $provider.envFrom }}
  envFrom:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- if and $.own (not $isServedByUs) }}
  livenessProbe:
    httpGet: {path: /healthz, port: 7980}
    periodSeconds: 10
    timeoutSeconds: 5
  {{- end }}
  securityContext:
    {{- toYaml $.sealed | nindent 4 }}
  resources:
    {{- toYaml ($provider.resources | default $root.Values.externalDNS.resources) | nindent 4 }}
  {{- with $provider.secrets }}
  volumeMounts:
    {{- range $i, $secret := . }}
    - {name: provider-{{ $name }}-{{ $i }}, mountPath: {{ $secret.mountPath }}, readOnly: true}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The time after which external-dns as a server no longer responds. The webhook waits for a listing or a write for 30 times chain's
timeout. Helm can only parse a duration by adding it to a date. */ -}}
{{- define "webhook.providerTimeout" -}}
{{- $epoch := toDate "2006-01-02Z07:00" "1970-01-01Z" -}}
{{- $seconds := 10 -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- with ((.backend).chain).timeout -}}
{{- $seconds = max $seconds (dateModify (toString .) $epoch | unixEpoch) -}}
{{- end -}}
{{- end -}}
{{- mul 30 $seconds }}s
{{- end }}

{{- /* Flags of external-dns as a server of a provider. It requires a source and a policy, but uses neither. Only Pi-hole's provider can
have a port, and then runs in the webhook's program. */ -}}
{{- define "webhook.providerArgs" -}}
{{- $elsewhere := dict "provider" "the name in providers" "source" "externalDNS.sources" "registry" "externalDNS.registry" "policy" "externalDNS.policy"
  "interval" "externalDNS.interval" "managed-record-types" "externalDNS.managedRecordTypes" "log-level" "externalDNS.logLevel" "log-format" "externalDNS.logFormat"
  "dry-run" "config.dryRun" "metrics-address" "the chart" -}}
{{- /* Without webhook, which is not a DNS service, and aws-sd, which does not store ownership in records. */ -}}
{{- $names := list "alibabacloud" "aws" "azure" "azure-dns" "azure-private-dns" "civo" "cloudflare" "coredns" "dnsimple" "exoscale" "godaddy" "google"
  "inmemory" "linode" "ns1" "oci" "ovh" "pdns" "pihole" "rfc2136" "scaleway" "skydns" -}}
{{- if not (has .name $names) -}}
{{- fail (printf "providers.%s: no such provider of external-dns for this webhook; must be one of %s, or have an image of another webhook" .name (join ", " $names)) -}}
{{- end -}}
{{- range $arg := (get .root.Values.providers .name).args -}}
{{- $flag := regexReplaceAll "^--(no-)?([^=]*).*$" $arg "${2}" -}}
{{- $want := get $elsewhere $flag -}}
{{- if hasPrefix "txt-" $flag -}}{{- $want = "externalDNS.txtOwnerId and similar values" -}}{{- end -}}
{{- if hasPrefix "webhook-" $flag -}}{{- $want = "the chart" -}}{{- end -}}
{{- with $want -}}
{{- fail (printf "providers.%s.args: %q: must not be here, because it is set by %s" $.name $arg .) -}}
{{- end -}}
{{- end -}}
{{- with (get .root.Values.providers .name).port }}
- serve-pihole
- --listen=127.0.0.1:{{ . }}
{{- else }}
- --webhook-server
- --provider={{ .name }}
- --source=fake
- --policy=sync
- --metrics-address=:7980
{{- end }}
- --log-level={{ .root.Values.externalDNS.logLevel }}
- --log-format={{ .root.Values.externalDNS.logFormat }}
{{- /* By default, the provider needs a call of the account's quota for each 100 records. A flag would override the user's variable. */ -}}
{{- if and (eq .name "cloudflare") (not (get .root.Values.providers .name | toJson | regexMatch "(?i)cloudflare.dns.records.per.page")) }}
- --cloudflare-dns-records-per-page=5000
{{- end }}
{{- end }}

{{- /* The release in external-dns's tag, such as v0.24.0 for 0.24.0-patched. It is empty for a tag such as latest. */ -}}
{{- define "webhook.externalDNSRelease" -}}
{{- with regexFind "^v?(0|[1-9][0-9]*)[.](0|[1-9][0-9]*)[.](0|[1-9][0-9]*)" (.Values.externalDNS.image.tag | default "") -}}
v{{ trimPrefix "v" . }}
{{- end -}}
{{- end }}

{{- /* The prefix of annotations, if external-dns reads only one. Before v0.23, it cannot read both of its default prefixes. An installed
release that reads only the older prefix keeps it: objects with the newer one may be intended for another external-dns. */ -}}
{{- define "webhook.onlyPrefix" -}}
{{- $release := include "webhook.externalDNSRelease" . -}}
{{- if .Values.externalDNS.annotationPrefix -}}
{{- .Values.externalDNS.annotationPrefix -}}
{{- else if or (and $release (semverCompare "<0.23.0" $release)) (include "webhook.readsOlder" .) -}}
external-dns.alpha.kubernetes.io/
{{- end -}}
{{- end }}

{{- /* The flags (args) or variables (env) for the prefixes that external-dns reads, as JSON. A digest, or a tag such as latest, can be any
release. The program exits if it does not know a flag, but ignores an unknown variable. So v0.20 and v0.21 then read their default
prefix, which is the older one, and releases from v0.23 on read both. */ -}}
{{- define "webhook.annotations" -}}
{{- with include "webhook.onlyPrefix" . -}}
{{- dict "args" (list (print "--annotation-prefix=" .)) | toJson -}}
{{- else -}}
{{- if and (include "webhook.externalDNSRelease" .) (not .Values.externalDNS.image.digest) -}}
{{- dict "args" (list "--annotation-prefix=external-dns.kubernetes.io/" "--enable-legacy-annotation-prefix") | toJson -}}
{{- else -}}
{{- dict "env" (list (dict "name" "EXTERNAL_DNS_ENABLE_LEGACY_ANNOTATION_PREFIX" "value" "true")) | toJson -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* "true" if the installed external-dns reads only the older prefix. With that alone v0.24 does not find the Ingress that an Istio
Gateway names. Charts that did not annotate the Deployment also chose it by mistake, for any image without a release in its tag. */ -}}
{{- define "webhook.readsOlder" -}}
{{- if not (include "webhook.any" (list . "istio-gateway" "istio-virtualservice")) -}}
{{- $installed := lookup "apps/v1" "Deployment" .Release.Namespace (include "webhook.fullname" .) -}}
{{- $isAnnotated := dig "metadata" "annotations" "dns.spokedns.io/only-prefix" "" $installed -}}
{{- range dig "spec" "template" "spec" "containers" list $installed -}}
{{- $isIntended := or $isAnnotated (regexMatch "^[^@]*:v?[0-9]+[.][0-9]+[.][0-9]+[^/]*$" .image) -}}
{{- if and $isIntended (has "--annotation-prefix=external-dns.alpha.kubernetes.io/" (.args | default list)) -}}true{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* The webhook's section externalDNS, which must agree with external-dns's flags. */ -}}
{{- define "webhook.ownership" -}}
{{- if and (has .Values.externalDNS.registry (list "txt" "crd")) (not .Values.externalDNS.txtOwnerId) -}}
{{- fail "externalDNS.txtOwnerId: must be an ID that no other cluster writing to these zones has, such as spoke-1" -}}
{{- end -}}
{{- if and .Values.externalDNS.txtPrefix .Values.externalDNS.txtSuffix -}}
{{- fail (printf "externalDNS.txtSuffix: %q: must not be combined with txtPrefix; set externalDNS.txtPrefix to \"\"" .Values.externalDNS.txtSuffix) -}}
{{- end -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- $label := ((.backend).etcd).wildcardLabel -}}
{{- if and $label (has $.Values.externalDNS.txtWildcardReplacement (list "any" $label)) -}}
{{- fail (printf "externalDNS.txtWildcardReplacement: %q: must be another word with wildcardLabel of backend etcd, such as star, because CoreDNS treats this one as a wildcard" $.Values.externalDNS.txtWildcardReplacement) -}}
{{- end -}}
{{- end -}}
registry: {{ .Values.externalDNS.registry }}
{{- with .Values.externalDNS.txtOwnerId }}
txtOwnerID: {{ . | quote }}
{{- end }}
{{- with .Values.externalDNS.txtPrefix }}
txtPrefix: {{ . | quote }}
{{- end }}
{{- with .Values.externalDNS.txtSuffix }}
txtSuffix: {{ . | quote }}
{{- end }}
{{- with .Values.externalDNS.txtWildcardReplacement }}
txtWildcardReplacement: {{ . | quote }}
{{- end }}
{{- with .Values.externalDNS.namespace }}
namespace: {{ . | quote }}
{{- end }}
{{- end }}

{{- /* config.views as a JSON list. A map is sorted by name: the order of views does not affect records. */ -}}
{{- define "webhook.views" -}}
{{- $views := (.Values.config).views | default list -}}
{{- if kindIs "map" $views -}}
{{- $views = list -}}
{{- range $name, $view := .Values.config.views -}}
{{- if kindIs "map" $view -}}{{- $views = append $views (set (deepCopy $view) "name" $name) -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $views -}}
{{- end }}

{{- /* The webhook's configuration file. */ -}}
{{- define "webhook.config" -}}
{{- if not .Values.config -}}
{{- fail "config: must be the webhook's configuration, unless you set zones and backend (docs/policy.md)" -}}
{{- end -}}
{{- $ownership := include "webhook.ownership" . | fromYaml -}}
{{- $defaults := dict "kubernetes" (include "webhook.kubernetes" . | fromJson) -}}
{{- if and (eq .Values.externalDNS.policy "create-only") (not (include "webhook.moves" .)) -}}
{{- /* create-only never updates records, even if an object has a new address. */ -}}
{{- $_ := set $defaults "failover" false -}}
{{- end -}}
{{- if include "webhook.knowsFilters" . -}}
{{- $_ := set $defaults "externalDNSFilters" (include "webhook.filters" . | fromJson) -}}
{{- end -}}
{{- $config := mergeOverwrite $defaults (deepCopy .Values.config) -}}
{{- $byName := kindIs "map" $config.views -}}
{{- if $byName -}}{{- $_ := set $config "views" (include "webhook.views" . | fromJsonArray) -}}{{- end -}}
{{- range $i, $view := $config.views -}}
{{- with ((.backend).chain).provider -}}
{{- include "webhook.provided" (dict "root" $ "view" $view "at" (printf "config.views[%v].backend.chain" (ternary $view.name $i $byName))) -}}
{{- end -}}
{{- end -}}
{{- $own := dict "externalDNS" $ownership -}}
{{- if .Values.drain -}}
{{- /* All records are to be deleted, without delay. */ -}}
{{- range $config.views -}}{{- $_ := unset . "hosts" -}}{{- range .rules -}}{{- $_ := unset . "evenWithoutObject" -}}{{- end -}}{{- end -}}
{{- $_ := set $own "rails" (dict "maxDeleteShare" 1 "deleteAfter" "0s" "keepAddresses" "0s") -}}
{{- if include "webhook.knowsFilters" . -}}
{{- $_ := set $own "externalDNSFilters" (dict "labelFilter" "dns.spokedns.io/drain,!dns.spokedns.io/drain") -}}
{{- end -}}
{{- end -}}
{{- toYaml (mergeOverwrite $config $own) -}}
{{- end }}

{{- /* Checks the provider that a view selects, and sets its URL and its record types in the view, unless they are the defaults. */ -}}
{{- define "webhook.provided" -}}
{{- $chain := .view.backend.chain -}}
{{- $name := toString $chain.provider -}}
{{- $providers := .root.Values.providers -}}
{{- if $chain.url -}}
{{- fail (printf "%s.url: %q: must not be combined with provider" .at $chain.url) -}}
{{- else if not (hasKey $providers $name) -}}
{{- $known := keys $providers | sortAlpha | join ", " -}}
{{- fail (printf "%s.provider: %q: is not in providers; %s" .at $name (ternary (printf "add providers.%s with its credentials" $name) (printf "must be one of %s" $known) (empty $known))) -}}
{{- end -}}
{{- $provider := get $providers $name -}}
{{- $filters := list -}}
{{- range $provider.args -}}
{{- if hasPrefix "--domain-filter=" . -}}{{- $filters = append $filters (trimPrefix "--domain-filter=" . | trimAll ".") -}}{{- end -}}
{{- end -}}
{{- range $zone := .view.zones -}}
{{- $served := empty $filters -}}
{{- range $filters -}}{{- $served = or $served (hasSuffix (print "." . | lower) (print "." (trimSuffix "." $zone) | lower)) -}}{{- end -}}
{{- if not $served -}}
{{- fail (printf "providers.%s.args: --domain-filter: must include zone %s of view %s; add --domain-filter=%s, or remove all" $name $zone $.view.name $zone) -}}
{{- end -}}
{{- end -}}
{{- with $provider.port -}}
{{- $_ := set $chain "url" (printf "http://127.0.0.1:%d" (int .)) -}}
{{- /* The webhook knows Pi-hole's limits by that name. Other names are the user's choice, and say nothing about the image. */ -}}
{{- if ne $name "pihole" -}}{{- $_ := unset $chain "provider" -}}{{- end -}}
{{- end -}}
{{- with and (not $chain.types) (include "webhook.typesOfImage" ($provider.image | default "")) -}}
{{- $_ := set $chain "types" (splitList " " .) -}}
{{- end -}}
{{- end }}

{{- /* Flags for sources, interval and policy. With drain, the label filter matches no object, so external-dns deletes all its records. (Its
source "empty" does not work in any release.) */ -}}
{{- define "webhook.looks" -}}
{{- if .Values.drain -}}
{{- if eq .Values.externalDNS.registry "noop" -}}
{{- fail "drain: true: must be false with externalDNS.registry noop, because external-dns treats every record as its own, and would delete those of others" -}}
{{- end -}}
- --source=ingress
- --label-filter=dns.spokedns.io/drain,!dns.spokedns.io/drain
- --policy=sync
- --interval=2s
{{- else -}}
{{- range .Values.externalDNS.sources -}}
- --source={{ . }}
{{ end -}}
{{- with .Values.externalDNS.labelFilter -}}
- {{ printf "--label-filter=%s" . | quote }}
{{ end -}}
- --policy={{ .Values.externalDNS.policy }}
- --interval={{ .Values.externalDNS.interval }}
{{- if .Values.externalDNS.events }}
- --events
{{- end }}
{{- end -}}
{{- end }}

{{- /* The flags of external-dns that decide its names, and that the configuration does not repeat, as a JSON list. The webhook and its
commands need them, because they may not read the pod itself. */ -}}
{{- define "webhook.furtherFlags" -}}
{{- $flags := list -}}
{{- if not .Values.drain -}}
{{- $flags = prepend (.Values.externalDNS.extraArgs | default list) (print "--policy=" .Values.externalDNS.policy) -}}
{{- end -}}
{{- range .Values.externalDNS.managedRecordTypes -}}{{- $flags = append $flags (print "--managed-record-types=" .) -}}{{- end -}}
{{- with .Values.externalDNS.fqdnTemplate -}}{{- $flags = append $flags (print "--fqdn-template=" .) -}}{{- end -}}
{{- toJson $flags -}}
{{- end }}

{{- /* Ports of the backends, as a JSON list under "ports". */ -}}
{{- define "webhook.backendPorts" -}}
{{- $ports := list -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- range $kind, $settings := .backend -}}
{{- range concat (($settings).servers | default list) (($settings).endpoints | default list) (compact (list ($settings).url ($settings).endpoint)) -}}
{{- with include "webhook.port" . -}}{{- $ports = append $ports (int .) -}}{{- end -}}
{{- end -}}
{{- if has $kind (list "azuredns" "clouddns" "route53" "gandi") -}}
{{- $ports = append $ports 443 -}}
{{- end -}}
{{- if (($settings).gssTSIG).enabled -}}
{{- /* Ports of the KDCs (TCP). The end of an IPv6 address can look like a port. */ -}}
{{- range ($settings.gssTSIG.kdcs | default (list "")) -}}
{{- $ports = append $ports (regexFind "(^[^:]*|\\]):[0-9]+$" . | regexFind "[0-9]+$" | default 88 | int) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range .Values.providers -}}
{{- /* From URLs in flags and variables; by default that of HTTPS. */ -}}
{{- $texts := .args | default list -}}
{{- range .env -}}{{- $texts = append $texts (.value | default "") -}}{{- end -}}
{{- range regexFindAll "https?://[^ ,/]+" (join " " $texts) -1 | default (list "https://") -}}
{{- with include "webhook.port" . -}}{{- $ports = append $ports (int .) -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- dict "ports" ($ports | uniq) | toJson -}}
{{- end }}

{{- /* "true" for an IPv4 or IPv6 address. */ -}}
{{- define "webhook.isAddress" -}}
{{- $byte := `(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])` -}}
{{- if regexMatch (printf `^((%s\.){3}%[1]s|([0-9a-fA-F]{0,4}:){2,7}[0-9a-fA-F]{0,4})$` $byte) . -}}true{{- end -}}
{{- end }}

{{- /* The port of an address or URL, if it contains one. */ -}}
{{- define "webhook.port" -}}
{{- $port := regexFind ":[0-9]+(/|$)" . | trimPrefix ":" | trimSuffix "/" -}}
{{- if $port -}}{{- $port -}}
{{- else if hasPrefix "http://" . -}}80
{{- else if hasPrefix "https://" . -}}443
{{- end -}}
{{- end }}

{{- /* The clouds' metadata servers, for backends without configured credentials, as a JSON object: the port of each network. */ -}}
{{- define "webhook.metadataServers" -}}
{{- $env := dict -}}
{{- range .Values.webhook.env -}}
{{- $_ := set $env .name true -}}
{{- end -}}
{{- $servers := dict -}}
{{- range include "webhook.views" . | fromJsonArray -}}
{{- range $kind, $settings := .backend -}}
{{- $settings = $settings | default dict -}}
{{- if eq $kind "azuredns" -}}
{{- $auth := $settings.auth | default dict -}}
{{- $secret := or $auth.clientSecret $auth.clientSecretFile $auth.clientCertificateFile $env.AZURE_CLIENT_SECRET $env.AZURE_CLIENT_CERTIFICATE_PATH -}}
{{- $token := or $auth.tokenFile $env.AZURE_FEDERATED_TOKEN_FILE $.Values.identity.azure.clientId -}}
{{- $own := or $auth.managedIdentityClientID $env.MANAGED_IDENTITY_CLIENT_ID (not $token) -}}
{{- if ternary (eq (toString $auth.method) "managedIdentity") (and $own (not $secret)) (not (empty $auth.method)) -}}
{{- $_ := set $servers "169.254.169.254/32" 80 -}}
{{- end -}}
{{- else if eq $kind "clouddns" -}}
{{- if not (or $settings.credentialsFile $env.GOOGLE_APPLICATION_CREDENTIALS) -}}
{{- /* GKE redirects requests for the first to the second, unless it has Dataplane V2. */ -}}
{{- $servers = merge $servers (dict "169.254.169.254/32" 80 "169.254.169.252/32" 988) -}}
{{- end -}}
{{- else if eq $kind "route53" -}}
{{- if not (or $settings.accessKeyID ($settings.webIdentity).role $env.AWS_ACCESS_KEY_ID $env.AWS_WEB_IDENTITY_TOKEN_FILE $.Values.identity.aws.roleArn) -}}
{{- /* Those of EC2, and of the agent for EKS Pod Identity. */ -}}
{{- $servers = merge $servers (dict "169.254.169.254/32" 80 "fd00:ec2::254/128" 80 "169.254.170.23/32" 80 "fd00:ec2::23/128" 80) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $servers -}}
{{- end }}

{{- /* The pod's cloud identity, as annotations of its ServiceAccount. */ -}}
{{- define "webhook.identity" -}}
{{- with .Values.identity.azure.clientId }}
azure.workload.identity/client-id: {{ . }}
{{- end }}
{{- with .Values.identity.azure.tenantId }}
azure.workload.identity/tenant-id: {{ . }}
{{- end }}
{{- with .Values.identity.google.serviceAccount }}
iam.gke.io/gcp-service-account: {{ . }}
{{- end }}
{{- with .Values.identity.aws.roleArn }}
eks.amazonaws.com/role-arn: {{ . }}
{{- end }}
{{- with .Values.serviceAccount.annotations }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- /* "true" if a target detects the site's address itself. */ -}}
{{- define "webhook.detects" -}}
{{- range include "webhook.targets" . | fromJson -}}
{{- if hasKey ((.).wanIP | default dict) "detect" -}}true{{- end -}}
{{- end -}}
{{- end }}

{{- /* "true" if a target is the site's address, which the webhook updates regardless of external-dns's policy. */ -}}
{{- define "webhook.moves" -}}
{{- range include "webhook.targets" . | fromJson -}}
{{- if hasKey (. | default dict) "wanIP" -}}true{{- end -}}
{{- end -}}
{{- end }}

{{- /* "yes" if the pods elect a leader. Then the old pod stops only when the new one is ready. Not if a new pod may have to wait for the
old one's volume, and not with drain. */ -}}
{{- define "webhook.elects" -}}
{{- $claims := false -}}
{{- range .Values.extraVolumes -}}{{- $claims = or $claims (hasKey . "persistentVolumeClaim") -}}{{- end -}}
{{- $cluster := ne (toString (dig "kubernetes" "enabled" true (.Values.config | default dict))) "false" -}}
{{- if and $cluster (or (gt (int .Values.replicas) 1) (not $claims)) (not .Values.drain) (not .Values.companionOnly) }}yes{{ end -}}
{{- end }}

{{- /* "true" if the running pod does not use the Lease, for example because of drain: it must stop before another one may write.
Always empty in "helm template". */ -}}
{{- define "webhook.unelected" -}}
{{- with lookup "apps/v1" "Deployment" .Release.Namespace (include "webhook.fullname" .) -}}
{{- $elects := false -}}
{{- range dig "spec" "template" "spec" "initContainers" list . -}}
{{- range .args -}}{{- $elects = or $elects (hasPrefix "--lease=" .) -}}{{- end -}}
{{- end -}}
{{- if not $elects -}}true{{- end -}}
{{- end -}}
{{- end }}

{{- /* The NetworkPolicy of a hook, with the egress rules of the webhook: include "webhook.checkPolicy" (list . NAME HOOKS). */ -}}
{{- define "webhook.checkPolicy" -}}
{{- $ := first . -}}
{{- if $.Values.networkPolicy.enabled -}}
{{- $own := include (print $.Template.BasePath "/networkpolicy.yaml") $ | fromYaml -}}
{{- $pods := dict "app.kubernetes.io/name" "spokedns-webhook-check" "app.kubernetes.io/instance" $.Release.Name -}}
{{- with $own.spec.egress -}}
{{- /* A hook also asks a webhook that has no election. */ -}}
{{- $ask := dict "ports" (list (dict "port" 8080 "protocol" "TCP")) "to" (list (pick $own.spec "podSelector")) -}}
{{- $_ := set $own.spec "egress" (append . $ask | uniq) -}}
{{- end -}}
{{- include "webhook.jobPolicy" (dict "metadata" (set $own.metadata "name" (index . 1)) "pods" $pods "hooks" (last .) "egress" $own.spec.egress) -}}
{{- end -}}
{{- end }}
