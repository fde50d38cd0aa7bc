package convert

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

// readableKinds returns the kinds of a source that the webhook can read.
func readableKinds(source string) []string {
	isOfOtherSource := func(kind string) bool { return claim.Source(kind) != source }
	return slices.DeleteFunc(slices.Concat(claim.Kinds(), claim.OptionalKinds()), isOfOtherSource)
}

// kindsOf returns the kinds with which a rule selects the objects of a source.
func (in *instance) kindsOf(source string) []string {
	switch source {
	case "node", "pod", "f5-virtualserver", "f5-transportserver":
		// The webhook does not read these objects. No annotations for providers get lost, because external-dns reads none from them either.
		return []string{source}
	case "gloo-proxy":
		in.reportUnreadAnnotations(source)
		return []string{"proxy"}
	}
	kinds := readableKinds(source)
	if len(kinds) == 0 {
		in.problem("The chart has no --source=%s. Move it to webhook.externalDNS.extraArgs, and add a rule and webhook.rbac.extraRules.", source)
	}
	return kinds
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

// supportFilterInRules is for a flag of external-dns, such as --namespace, that the webhook's rules apply in its place. Rules can only
// match objects that the webhook reads, so it adds their kinds to the configuration. It reports the sources that the webhook cannot read,
// because the rules would drop their names.
func (c *conversion) supportFilterInRules(flag string) {
	var kinds []string
	for _, in := range c.instances {
		for _, source := range in.sources {
			readable := readableKinds(source)
			kinds = appendNew(kinds, readable...)
			// For F5, external-dns reports the namespace in the label "resource", so the webhook need not read the object.
			worksWithoutObject := flag == "namespace" && strings.HasPrefix(source, "f5-")
			if len(readable) == 0 && in.peek(flag) != nil && !worksWithoutObject {
				in.problem("Rules cannot apply --%s to --source=%s, and would drop its names. Give all instances the same single value, or %s.",
					flag, source, ownRelease)
			}
		}
	}
	isOptional := func(kind string) bool { return slices.Contains(claim.OptionalKinds(), kind) }
	if slices.ContainsFunc(kinds, isOptional) { // the other kinds are read by default
		c.values.set("config.kubernetes.kinds", kinds)
	}
}
