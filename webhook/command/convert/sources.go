package convert

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/source"
)

// kindsOf returns the kinds with which a rule selects the objects of a source.
func (in *instance) kindsOf(name string) []string {
	kinds := source.Named(name).Kinds
	if len(kinds) == 0 {
		in.problem("The chart has no --source=%s. Move it to webhook.externalDNS.extraArgs, and add a rule and webhook.rbac.extraRules.",
			name)
	}
	if name == "gloo-proxy" { // of the unread sources, only this one has annotations for providers
		in.reportUnreadAnnotations(name)
	}
	return slices.Clone(kinds)
}

// reportUnreadAnnotations reports a source whose objects the webhook does not read. external-dns does not pass on their
// annotations for providers.
func (in *instance) reportUnreadAnnotations(source string) {
	switch in.provider {
	case "aws":
		in.problem("If objects of --source=%s have annotations such as aws-weight, repeat them with the same prefix as webhook-aws-weight. "+
			"Otherwise, their names are no longer updated.", source)
	case "azure":
		in.problem("The annotation azure-tags has no effect on objects of --source=%s. Use DNSEndpoints for such names.", source)
	case "cloudflare":
		in.problem("Annotations such as cloudflare-proxied have no effect on objects of --source=%s. Use DNSEndpoints for such names.", source)
	}
}

// checkFilterInRules is for a flag of external-dns, such as --namespace, that the webhook's rules apply in its place. It reports the
// sources whose objects the webhook cannot read.
func (c *conversion) checkFilterInRules(flag string) {
	for _, in := range c.instances {
		for _, name := range in.sources {
			// For F5, external-dns reports the namespace in the label "resource", so the webhook need not read the object.
			worksWithoutObject := flag == "namespace" && strings.HasPrefix(name, "f5-")
			if source.Named(name).Support == source.Unread && in.peek(flag) != nil && !worksWithoutObject {
				in.problem("Rules cannot apply --%s to --source=%s, and would not publish its names. "+
					"Give all instances the same single value, or %s.", flag, name, ownRelease)
			}
		}
	}
}
