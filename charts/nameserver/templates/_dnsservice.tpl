{{- /*
The Service of a name server (docs/platforms.md). Edit this file in the chart webhook: make generate copies it to the charts nameserver
and central-dns. Its templates take a dictionary:

  root      the chart's context
  name      the name of the Service
  values    the values of the Service
  path      the path of these values in the chart
  labels    the labels of the Service, as YAML
  selector  the labels of the pods, as YAML
  tcpPorts  optional: further ports, each with name and port
  tcpUse    optional: what the server needs TCP for, so that UDP alone is no default
  isPublic  optional: true if the server's clients are on the Internet, so that an internal load balancer is no default
*/ -}}
{{- define "nameserver.dnsService" -}}
{{- $at := ternary (print .root.Chart.Name "." .path) .path (contains "/charts/" .root.Template.BasePath) -}}
{{- $platform := include "nameserver.dnsPlatform" . -}}
{{- $defaults := get (include "nameserver.dnsDefaults" . | fromYaml) $platform | default dict -}}
{{- $values := merge (deepCopy .values) $defaults (dict "protocols" (list "UDP" "TCP")) -}}
{{- $annotations := include "nameserver.scopedAnnotations" (dict
  "root" .root "name" .name "values" $values "isPublic" (or .isPublic (eq $platform "other"))) | fromJson -}}
{{- if $defaults -}}{{- $_ := set $annotations "dns.spokedns.io/platform" $platform -}}{{- end -}}

{{- if eq $platform "k3s" -}}
{{- fail (printf "%s: the ServiceLB of k3s would take port 53 on all addresses of every node, so that nodes with a local resolver, such as systemd-resolved, could resolve no name. Set %[1]s.type: NodePort and %[1]s.externalIPs: [ADDRESS OF A NODE]. If ServiceLB is disabled, as in RKE2, set %[1]s.platform: other instead (docs/platforms.md#k3s)" $at) -}}
{{- else if and .tcpPorts (not (has "TCP" $values.protocols)) -}}
{{- fail (printf "%s.protocols: must have TCP for %s. On EKS and GKE, that needs %[1]s.loadBalancerClass (docs/platforms.md)" $at .tcpUse) -}}
{{- else if and .tcpUse $defaults.protocols (not .values.platform) (not .values.protocols) -}}
{{- fail (printf "%s: the default load balancer of %s cannot have both UDP and TCP, and the server needs TCP for %s. Set %[1]s.loadBalancerClass, or set %[1]s.platform: %[4]s for an internal load balancer with only UDP (docs/platforms.md#%[4]s)" $at (upper $platform) .tcpUse $platform) -}}
{{- else if and (eq $platform "eks") $values.loadBalancerIP -}}
{{- fail (printf "%s.loadBalancerIP: must be empty, because the load balancers of EKS do not support it. With another load balancer, set %[1]s.platform: other (docs/platforms.md#eks)" $at) -}}
{{- end -}}

{{- $fields := list "clusterIP" "ipFamilyPolicy" "externalIPs" -}}
{{- if or (ne $values.type "ClusterIP") $values.externalIPs -}}
{{- $fields = append $fields "externalTrafficPolicy" -}}
{{- end -}}
{{- if eq $values.type "LoadBalancer" -}}
{{- $fields = concat $fields (list "loadBalancerIP" "loadBalancerClass" "loadBalancerSourceRanges") -}}
{{- end -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace | toYaml }}
  labels:
    {{- merge (fromYaml .labels) ($values.labels | default dict) | toYaml | nindent 4 }}
  {{- with $annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $values.type }}
  {{- range $field := $fields }}
  {{- with get $values $field }}
  {{ $field }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector:
    {{- .selector | nindent 4 }}
  ports:
    {{- range $name, $protocol := dict "dns" "UDP" "dns-tcp" "TCP" }}
    {{- if has $protocol $values.protocols }}
    - name: {{ $name }}
      port: 53
      targetPort: {{ $name }}
      protocol: {{ $protocol }}
      {{- if and $values.nodePort (ne $values.type "ClusterIP") }}
      nodePort: {{ int $values.nodePort }}
      {{- end }}
    {{- end }}
    {{- end }}
    {{- range .tcpPorts }}
    - {name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }}, protocol: TCP}
    {{- end }}
{{- end }}

{{- /* The defaults of the values in each cloud: an internal load balancer that needs no additional controller. */ -}}
{{- define "nameserver.dnsDefaults" -}}
aks:
  scope: internal
eks:
  scope: internal
  protocols: [UDP]
  # Health checks cannot use UDP. With Local, they use an HTTP port of kube-proxy.
  externalTrafficPolicy: Local
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-type: nlb
    # Otherwise, only the addresses in availability zones with a pod would answer. Auto Mode only reads the second annotation.
    service.beta.kubernetes.io/aws-load-balancer-cross-zone-load-balancing-enabled: "true"
    service.beta.kubernetes.io/aws-load-balancer-attributes: load_balancing.cross_zone.enabled=true
gke:
  scope: internal
  protocols: [UDP]
{{- end }}

{{- /* The annotations of a Service as JSON: those of its values, and those for its scope. It only needs root, name, values and isPublic.
Argo CD does not say which cloud it renders for, and AKS is not visible in the version. So an internal load balancer gets the annotations of
all clouds, each of which ignores those of the others. */ -}}
{{- define "nameserver.scopedAnnotations" -}}
{{- $own := .values.annotations | default dict -}}
{{- $scheme := "service.beta.kubernetes.io/aws-load-balancer-scheme" -}}
{{- $internal := include "nameserver.internalAnnotations" . | fromYaml -}}
{{- if ne (get $own "service.beta.kubernetes.io/aws-load-balancer-internal" | default "true" | toString) "true" -}}
{{- $_ := unset $internal $scheme -}}
{{- end -}}
{{- $selectsPublicClass := regexMatch `l4-regional-external|l4-rbs":"enabled` (toJson (list .values.loadBalancerClass $own)) -}}
{{- $existing := lookup "v1" "Service" .root.Release.Namespace .name -}}

{{- $scoped := dict -}}
{{- if ne .values.type "LoadBalancer" -}}
{{- else if eq (toString .values.scope) "internal" -}}
{{- $scoped = $internal -}}
{{- else if eq (toString .values.scope) "public" -}}
{{- /* The AWS Load Balancer Controller and Auto Mode are the only ones whose default is internal. */ -}}
{{- $scoped = dict $scheme "internet-facing" -}}
{{- else if or .isPublic $selectsPublicClass -}}
{{- else if eq (dig "spec" "type" "" $existing) "LoadBalancer" -}}
{{- /* An annotation that the load balancer lacks could replace its address. */ -}}
{{- range $key, $value := $internal -}}
{{- if eq (dig "metadata" "annotations" $key "" $existing) $value -}}{{- $_ := set $scoped $key $value -}}{{- end -}}
{{- end -}}
{{- else -}}
{{- $scoped = $internal -}}
{{- end -}}
{{- merge (dict) $own $scoped | toJson -}}
{{- end }}

{{- /* The annotations with which the clouds keep a load balancer off the Internet. */ -}}
{{- define "nameserver.internalAnnotations" -}}
lb.stackit.cloud/internal-lb: "true"
load-balancer.hetzner.cloud/disable-public-network: "true"
networking.gke.io/load-balancer-type: Internal
oci-network-load-balancer.oraclecloud.com/internal: "true"
service.beta.kubernetes.io/alibaba-cloud-loadbalancer-address-type: intranet
service.beta.kubernetes.io/aws-load-balancer-internal: "true"
service.beta.kubernetes.io/aws-load-balancer-scheme: internal # Auto Mode only reads this one
service.beta.kubernetes.io/azure-load-balancer-internal: "true"
service.beta.kubernetes.io/cce-load-balancer-internal-vpc: "true"
service.beta.kubernetes.io/do-loadbalancer-network: INTERNAL
service.beta.kubernetes.io/oci-load-balancer-internal: "true"
service.beta.kubernetes.io/openstack-internal-load-balancer: "true"
service.beta.kubernetes.io/scw-loadbalancer-private: "true"
service.kubernetes.io/ibm-load-balancer-cloud-provider-ip-type: private
{{- end }}

{{- /* The platform whose built-in load balancer gets the Service, if that is known. An existing load balancer keeps the platform with which
it was created, because other defaults could replace its address. */ -}}
{{- define "nameserver.dnsPlatform" -}}
{{- if eq .values.type "LoadBalancer" -}}
{{- $existing := lookup "v1" "Service" .root.Release.Namespace .name -}}
{{- if .values.platform -}}
{{- .values.platform -}}
{{- else if eq (dig "spec" "type" "" $existing) "LoadBalancer" -}}
{{- dig "metadata" "annotations" "dns.spokedns.io/platform" "" $existing -}}
{{- else if or .root.Release.IsInstall (lookup "v1" "Service" .root.Release.Namespace "") -}}
{{- /* An upgrade that cannot read the cluster, such as a dry run, assumes that the Service exists. */ -}}
{{- include "nameserver.detectDNSPlatform" . -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- /* The platform in a version such as v1.34.1+k3s1, v1.34.1-eks-113cf36 or v1.34.1-gke.2037000, unless another controller than its
built-in one gets the Service. */ -}}
{{- define "nameserver.detectDNSPlatform" -}}
{{- $selectsController := `aws-load-balancer-type":"(external|nlb-ip)"|enable-tcp-udp-listener":"true"|l4-rbs":"enabled"` -}}
{{- if not (or .values.loadBalancerClass (regexMatch $selectsController (toJson .values.annotations))) -}}
{{- $version := .root.Capabilities.KubeVersion.Version -}}
{{- $platform := regexFind "k3s|eks|gke" $version -}}
{{- /* Argo CD removes the suffix from the version, but passes the APIs. RKE2 has this one, too. */ -}}
{{- if and (.root.Capabilities.APIVersions.Has "k3s.cattle.io/v1") (not (contains "rke2" $version)) -}}{{- $platform = "k3s" -}}{{- end -}}
{{- if eq $platform "k3s" -}}
{{- range (lookup "v1" "Node" "" "").items -}}
{{- /* The annotation also has the settings from the configuration file of k3s. */ -}}
{{- if regexMatch `"--disable","[^"]*servicelb` (dig "metadata" "annotations" "k3s.io/node-args" "" .) -}}{{- $platform = "" -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- $platform -}}
{{- end -}}
{{- end }}

{{- /* The note about a cloud's defaults. It only needs root, name and values. */ -}}
{{- define "nameserver.dnsNote" -}}
{{- $platform := include "nameserver.dnsPlatform" . -}}
{{- with get (include "nameserver.dnsDefaults" . | fromYaml) $platform }}

On {{ upper $platform }}, Service {{ $.name }} defaults to {{ ternary "a public" "an internal" (eq (toString $.values.scope) "public") }} load balancer{{ if .protocols }} with only UDP{{ end }}. Its address can take some minutes (docs/platforms.md#{{ $platform }}).
{{- end -}}
{{- end }}
