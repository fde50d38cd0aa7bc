package convert

import (
	"strings"

	"github.com/spokedns/spokedns/internal/source"
)

// isAlone reports whether the instance is the only one, so that the new external-dns can have its filters.
func (in *instance) isAlone() bool { return len(in.instances) == 1 }

// checkSources reports the sources that need more than the values have.
func (in *instance) checkSources() {
	for _, name := range in.sources {
		if len(source.Named(name).Kinds) == 0 {
			in.problem("The chart has no --source=%s. Move it to webhook.externalDNS.extraArgs, and add a rule and webhook.rbac.extraRules.",
				name)
		}
		if name == "gloo-proxy" { // of the unread sources, only this one has annotations for providers
			in.reportUnreadAnnotations(name)
		}
	}
	if !in.isAlone() {
		in.notes = appendNew(in.notes, "If you add a source later, also add its kind to the rules of each view that should publish it.")
	}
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
