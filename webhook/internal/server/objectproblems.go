package server

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/base/annotation"
	"github.com/spokedns/spokedns/webhook/internal/server/metadata"
)

// MetadataKeys returns the labels and annotations that are read with a configuration.
func MetadataKeys(f *config.File) metadata.Keys {
	keys := metadata.Keys{Prefixes: f.Filters.AnnotationPrefixes}
	if f.Kubernetes.AnnotationPrefix != "" {
		keys.Prefixes = []string{f.Kubernetes.AnnotationPrefix}
	} else if len(keys.Prefixes) != 1 { // there are only two prefixes, and an empty list means both
		keys.Prefixes = []string{annotation.Prefix, annotation.AlphaPrefix}
	}
	for _, v := range f.Views {
		for _, rule := range v.Rules {
			keys.Labels = slices.AppendSeq(keys.Labels, maps.Keys(rule.Match.Labels))
			keys.Annotations = slices.AppendSeq(keys.Annotations, maps.Keys(rule.Match.Annotations))
		}
	}
	return keys
}

// whyWithoutName returns the labels and annotations that may keep an object from requesting a name, or "".
func whyWithoutName(keys metadata.Keys, c *claim.Claim) string {
	return cmp.Or(keys.OptOut(c), strings.Join(keys.Mistakes(c), "; "))
}

// failedRequests describes the objects that are meant to request a host, but do not.
func failedRequests(keys metadata.Keys, host string, objects claim.Facts) (all []string) {
	for c := range claim.All(objects) {
		if why := keys.WhyNotRequested(c, host); why != "" {
			all = append(all, c.String()+" does not request the name: "+why)
		}
	}
	slices.Sort(all)
	return all[:min(len(all), maxSimilar)]
}

// ObjectProblem returns why an object has no address, or not the expected one, or "". Both doctor and explain give this reason.
func ObjectProblem(w *watch.Watcher, c *claim.Claim) string {
	switch {
	case c.Kind == "ingress" && c.Pending && len(c.Hosts) > 0:
		return missingClass(c, w.IngressClasses())
	case c.HidesLoadBalancer && len(c.Hosts) > 0:
		return "external-dns uses its spec.externalIPs, and ignores the address of its load balancer"
	case len(c.Unserved) > 0 && len(c.Hosts) == 0:
		attachment := w.Attachment(c.Ref, c.Unserved[0])
		requestsNoName := c.Unserved[0] == "" && attachment.Rejected == ""
		if attachment.Mesh || requestsNoName {
			return ""
		}
		return "no Gateway accepts it: " + cmp.Or(attachment.Rejected, "check its Accepted condition")
	}
	return ""
}

// missingClass describes the class of an Ingress without an address, if that class does not exist. Some controllers need no IngressClass.
func missingClass(c *claim.Claim, classes []string) string {
	switch {
	case len(classes) == 0 || slices.Contains(classes, c.IngressClass):
		return ""
	case c.IngressClass == "":
		return "it has no address and no ingressClassName, and no IngressClass is the default"
	}
	return "it has no address, and its IngressClass " + c.IngressClass + " does not exist" + spelling.Suggest(c.IngressClass, classes)
}
