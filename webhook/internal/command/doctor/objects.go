package doctor

import (
	"cmp"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/command/doctor/metadata"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/externaldns"
)

// keysOf returns the labels and annotations that are read with a configuration.
func keysOf(f *config.File) metadata.Keys {
	keys := metadata.Keys{Prefixes: f.Filters.AnnotationPrefixes}
	if f.Kubernetes.AnnotationPrefix != "" {
		keys.Prefixes = []string{f.Kubernetes.AnnotationPrefix}
	} else if len(keys.Prefixes) != 1 { // there are only two prefixes, and an empty list means both
		keys.Prefixes = []string{externaldns.Prefix, externaldns.AlphaPrefix}
	}
	for _, v := range f.Views {
		for _, rule := range v.Rules {
			keys.Labels = slices.AppendSeq(keys.Labels, maps.Keys(rule.Match.Labels))
			keys.Annotations = slices.AppendSeq(keys.Annotations, maps.Keys(rule.Match.Annotations))
		}
	}
	return keys
}

// checkObjects reports mistakes in the objects that external-dns reads.
func (d *doctor) checkObjects(r *report) {
	keys := keysOf(d.file)
	classes := d.cluster.Watcher().IngressClasses()
	found := findings{}
	for c := range claim.All(d.cluster.Watcher().Snapshot()) {
		const noSpecificHost = ""
		if isFilteredOut := d.rules.FilteredBy(c, noSpecificHost) != ""; isFilteredOut {
			continue
		}
		mistakes := append(keys.Mistakes(c), missingClass(c, classes), hiddenLoadBalancer(c), d.whyUnserved(c))
		for _, mistake := range mistakes {
			found.add(c.String(), mistake)
		}
	}
	found.report(r, warning, "objects", "correct the object")
}

// missingClass describes the class of an Ingress without an address, if that class does not exist. Some controllers need no IngressClass.
func missingClass(c *claim.Claim, classes []string) string {
	awaitsController := c.Kind == "ingress" && c.Pending && len(c.Hosts) > 0
	switch {
	case !awaitsController || len(classes) == 0 || slices.Contains(classes, c.IngressClass):
		return ""
	case c.IngressClass == "":
		return "it has no address and no ingressClassName, and no IngressClass is the default"
	}
	return "it has no address, and its IngressClass " + c.IngressClass + " does not exist" + spelling.Suggest(c.IngressClass, classes)
}

// hiddenLoadBalancer describes a Service whose names do not get the address of its load balancer, or returns "".
func hiddenLoadBalancer(c *claim.Claim) string {
	if !c.HidesLoadBalancer || len(c.Hosts) == 0 {
		return ""
	}
	return "external-dns uses its spec.externalIPs, and ignores the address of its load balancer"
}

// whyUnserved returns why no Gateway accepts a route, or "".
func (d *doctor) whyUnserved(c *claim.Claim) string {
	hasOnlyUnservedHosts := len(c.Unserved) > 0 && len(c.Hosts) == 0
	if !hasOnlyUnservedHosts {
		return ""
	}
	attachment := d.cluster.Watcher().Attachment(c.Ref, c.Unserved[0])
	if attachment.Mesh { // the route names no Gateway, because it is only for clients in the cluster
		return ""
	}
	return "no Gateway accepts it: " + cmp.Or(attachment.Rejected, "check its Accepted condition")
}
