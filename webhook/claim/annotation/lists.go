package annotation

// Overrides returns the webhook's own annotations.
func Overrides() []Annotation {
	return []Annotation{
		{
			Name: "webhook-target", Setting: "target", Value: "a target's name, `keep`, addresses, or one host name",
			Effect: "The name points there, regardless of the rule's target.",
		},
		{
			Name: "webhook-view", Setting: "view", Value: "view names, separated by commas",
			Effect: "The name is published only in these views.",
		},
		{
			Name: "webhook-ttl", Setting: "ttl", Value: "seconds, or a duration such as `5m`",
			Effect: "Sets the TTL, regardless of the rule's TTL.",
		},
		{
			Name: "webhook-share", Setting: "share", Value: "`true`, `false`, or this cluster's priority",
			Effect: "Decides whether other clusters can add their addresses to the name, regardless of the rule.",
		},
		{
			Name: "webhook-prefer", Setting: "prefer", Value: "a kind, or several kinds in order",
			Effect: "Chooses which object's address is published if several objects request the name.",
		},
		{
			Name: "webhook-pause", Value: "`true`, or a reason",
			Effect: "The records of the object's names are not updated.",
		},
	}
}

// OfExternalDNS returns the annotations of external-dns that are for no particular provider.
func OfExternalDNS() []Annotation {
	const hostSources = "`annotation-only` or `defined-hosts-only`"
	return []Annotation{
		{
			Name: "hostname", Value: "host names, separated by commas",
			Effect: "Adds these names to those in the object's spec. A Service has no names in its spec, so it needs this annotation.",
		},
		{
			Name: "internal-hostname", Value: "host names, separated by commas",
			Effect: "On a Service: requests these names with the cluster IP. It does not select the internal view.",
		},
		{
			Name: "target", Value: "addresses, or a host name",
			Effect: "Replaces the address in the object's status. A rule with `rewrite` still replaces the result, unlike with `webhook-target`.",
		},
		{
			Name: "ttl", Value: "seconds, or a duration such as `5m`",
			Effect: "Sets the TTL, unless the rule or `webhook-ttl` sets one.",
		},
		{
			Name: "controller", Value: "any text",
			Effect: "With any value but `dns-controller`, the object is ignored and requests no name.",
		},
		{
			Name: "set-identifier", Value: "any text",
			Effect: "Distinguishes several records of one name, as for [routing policies](../backends/route53.md#routing-policies).",
		},
		{
			Name: "ingress-hostname-source", Value: hostSources,
			Effect: "On an Ingress: uses only the names in the annotation `hostname`, or only those in the spec.",
		},
		{
			Name: "gateway-hostname-source", Value: hostSources,
			Effect: "On a Route: uses only the names in the annotation `hostname`, or only those in the spec.",
		},
		{
			Name: "access", Value: "`public` or `private`",
			Effect: "On a Service of type NodePort: uses the external or the internal addresses of the nodes.",
		},
		{
			Name: "endpoints-type", Value: "`NodeExternalIP` or `HostIP`",
			Effect: "On a headless Service: uses the addresses of the pods' nodes instead of the pods' own.",
		},
		{
			Name: "ingress", Value: "`NAME` or `NAMESPACE/NAME`",
			Effect: "On an Istio Gateway: uses the address of this Ingress.",
		},
		{
			Name: "alias", Value: "`true`",
			Effect: "Creates an alias record instead of a CNAME, in [Route 53](../backends/route53.md).",
		},
		{
			Name: "record-type", Value: "`ptr`",
			Effect: "Asks external-dns for PTR records of the object's own addresses. A rewritten address gets none, and a rule can drop " +
				"them, so prefer [DNSEndpoints](publish.md#publish-txt-mx-and-other-records).",
		},
	}
}

// OfProviders returns the annotations of external-dns that the webhook passes on to a backend.
func OfProviders() []Annotation {
	const (
		byProvider = "as in external-dns"
		passedOn   = "Passed on to external-dns's [provider](../backends/services.md#providers-of-external-dns) for "
	)
	return []Annotation{
		{
			Name: "aws-…", Value: "for example, `aws-weight: \"10\"`",
			Effect: "Sets a [routing policy or health check](../backends/route53.md#routing-policies) in Route 53.",
		},
		{
			Name: "azure-tags", Value: "`KEY=VALUE`, separated by commas",
			Effect: "Sets the metadata of the record set in [Azure DNS](../backends/azuredns.md), if the backend has `tags: true`.",
		},
		{Name: "cloudflare-…", Value: "for example, `cloudflare-proxied: \"true\"`", Effect: passedOn + "Cloudflare."},
		{Name: "coredns-…", Value: byProvider, Effect: passedOn + "CoreDNS."},
		{Name: "scw-…", Value: byProvider, Effect: passedOn + "Scaleway."},
	}
}

// OfControllers returns the annotations of Kubernetes and of ingress controllers, with their full keys.
func OfControllers() []Annotation {
	return []Annotation{
		{
			Name: "kubernetes.io/ingress.class", Value: "an ingress class",
			Effect: "The class that rules match, if an Ingress or a Traefik router has no `spec.ingressClassName`. It also works on an HTTPProxy.",
		},
		{
			Name: "ingressclass.kubernetes.io/is-default-class", Value: "`true`",
			Effect: "On an IngressClass: rules match this class for Ingresses that name no class.",
		},
		{
			Name: "projectcontour.io/ingress.class", Value: "an ingress class",
			Effect: "On a Contour HTTPProxy: the class that rules match. It takes precedence over the spec.",
		},
		{
			Name: "external-dns.ambassador-service", Value: "a Service",
			Effect: "On an Emissary Host: publishes the host with the address of this Service.",
		},
	}
}

// OfLoadBalancers returns the annotations by which a Service asks its cloud for an internal load balancer, with their full keys.
func OfLoadBalancers() (all []Annotation) {
	const beta, enabled = "service.beta.kubernetes.io/", "`true`"
	for _, a := range [][3]string{
		{"Alibaba Cloud", beta + "alibaba-cloud-loadbalancer-address-type", "`intranet`"},
		{"AWS", beta + "aws-load-balancer-scheme", "`internal`"},
		{"AWS", beta + "aws-load-balancer-internal", enabled},
		{"Azure", beta + "azure-load-balancer-internal", enabled},
		{"DigitalOcean", beta + "do-loadbalancer-network", "`INTERNAL`"},
		{"Google Cloud", "networking.gke.io/load-balancer-type", "`Internal`"},
		{"Google Cloud", "cloud.google.com/load-balancer-type", "`Internal`"},
		{"Hetzner", "load-balancer.hetzner.cloud/disable-public-network", enabled},
		{"IBM Cloud", "service.kubernetes.io/ibm-load-balancer-cloud-provider-ip-type", "`private`"},
		{"OpenStack", beta + "openstack-internal-load-balancer", enabled},
		{"Oracle Cloud", beta + "oci-load-balancer-internal", enabled},
		{"Oracle Cloud", "oci-network-load-balancer.oraclecloud.com/internal", enabled},
		{"Scaleway", beta + "scw-loadbalancer-private", enabled},
	} {
		all = append(all, Annotation{Name: a[1], Value: a[2], Effect: "On a Service in " + a[0] + ": rules match it with `internal: true`."})
	}
	return all
}

// OfOtherOperators returns the annotations of the operators that spokedns can replace, with their full keys.
func OfOtherOperators() []Annotation {
	return []Annotation{
		{
			Name: "hub-dns-operator.io/target-hostname", Setting: "target", Value: "a host name or an address",
			Effect: "A host name is published as a CNAME, and not rewritten. An address replaces the object's own, and the rule then applies.",
		},
		{
			Name: "hub-dns-operator.io/record-type", Setting: "target", Value: "`CNAME`",
			Effect: "The host name of the object's load balancer is published as a CNAME, and not rewritten.",
		},
		{
			Name: "bindy.firestoned.io/ip", Setting: "scout", Value: "addresses",
			Effect: "Like `webhook-target`, which takes precedence.",
		},
		{
			Name: "bindy.firestoned.io/ttl", Setting: "scout", Value: "seconds",
			Effect: "Like `webhook-ttl`, which takes precedence.",
		},
	}
}
