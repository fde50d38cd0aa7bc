package convert

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

// noAdvice lets takeFromAll accept different values without reporting a problem.
const noAdvice = ""

// ownRelease ends the advice for an instance whose settings do not fit those of the others.
const ownRelease = "convert this instance alone, for a release of its own"

// unneededFlags matches the flags that have no effect on records here: the chart and the backends have their own settings for them.
const unneededFlags = `^(log-|metrics-|webhook-provider-|kube-api-|inmemory-|traefik-disable-legacy$|events$|request-timeout$)|` +
	`interval$|batch-|cache-|retries|axfr$|^rfc2136-(tsig|kerberos)-`

// providerFlags matches the flags that only providers read.
const providerFlags = `^(aws|azure|google|rfc2136|coredns|cloudflare|pdns|pihole|ovh|oci|ns1|godaddy|exoscale|alibaba|tls|zone)-|^[A-Z]`

// ownershipFlags returns the flags that determine which records external-dns owns.
func ownershipFlags() []string {
	return []string{"txt-owner-id", "txt-prefix", "txt-suffix", "txt-wildcard-replacement"}
}

// ownerIDIndex is the position of the owner ID in ownershipFlags.
const ownerIDIndex = 0

// convertSharedSettings sets the values of the one external-dns that replaces all instances.
func (c *conversion) convertSharedSettings() {
	dns := tree{}
	c.values["externalDNS"] = dns
	for _, in := range c.instances {
		for _, source := range in.sources {
			dns.add("sources", source)
		}
	}
	c.givePiholeAnOwner()
	c.convertOwnership(dns)
	registries := c.takeFromAll("registry", "The values have the first one. Unless that suits both DNS services", "txt")
	dns.set("registry", registries[0])

	c.convertPolicy(dns)
	c.convertRecordTypes(dns)
	c.convertImage(dns, c.convertAnnotationPrefixes(dns))
	dns.set("eventsEmit", c.takeFromAll("events-emit", noAdvice))
	dns.set("gateway.listenerSets", slices.Contains(c.takeFromAll("gateway-listener-sets", noAdvice), "true"))
	dns.set("ingressClasses", c.ingressClasses())
	c.convertSharedFilters(dns)
}

func (c *conversion) convertPolicy(dns tree) {
	policies := c.takeFromAll("policy", "The values have the one that changes least. If that is not enough", "sync")
	// Each of these policies changes less than the one before, so the last match wins.
	for _, policy := range []string{"sync", "upsert-only", "create-only"} {
		if slices.Contains(policies, policy) {
			dns.set("policy", policy)
		}
	}
	c.planFlags = append(c.planFlags, fmt.Sprint("--policy=", dns["policy"]))
}

func (c *conversion) convertRecordTypes(dns tree) {
	defaultTypes := []string{"A", "AAAA", "CNAME"}
	types := c.takeFromAll("managed-record-types", "The values have all types. If a view must not get them", defaultTypes...)
	if !slices.Equal(types, defaultTypes) {
		dns.set("managedRecordTypes", types)
		c.planFlags = append(c.planFlags, externaldns.FormatFlag("managed-record-types", types)...)
	}
}

// convertOwnership reads the ownershipFlags of all instances. The new external-dns gets those of the first one.
func (c *conversion) convertOwnership(dns tree) {
	first := c.instances[0]
	for _, in := range c.instances {
		for _, flag := range ownershipFlags() {
			in.ownership = append(in.ownership, in.take(flag))
		}
		in.ownership[ownerIDIndex] = cmp.Or(in.ownership[ownerIDIndex], "default")
		if in.mayBeLimitedToNames() && in.format() != first.format() {
			in.prepare("If the key of %s may only write certain names, allow the new ownership records, such as %s for the host www.",
				in.object, first.format().Name("www", "A"))
		}
	}
	for i, key := range []string{"txtOwnerId", "txtPrefix", "txtSuffix", "txtWildcardReplacement"} {
		dns[key] = first.ownership[i]
	}
}

func (c *conversion) convertSharedFilters(dns tree) {
	first := c.instances[0]
	// If all instances have the same filter, external-dns gets it instead of the rules, so that it reads fewer objects.
	filters := map[string]string{"namespace": "namespace", "label-filter": "labelFilter", "annotation-filter": "annotationFilter"}
	for _, flag := range slices.Sorted(maps.Keys(filters)) {
		if c.otherWithDifferentFlag(first, flag) == nil && first.filterFitsChart(flag) {
			dns.set(filters[flag], cmp.Or(c.takeFromAll(flag, noAdvice)...))
		} else {
			c.checkFilterInRules(flag)
		}
	}
}

// filterFitsChart reports whether a value of the chart can hold a filter. The chart accepts only one namespace.
func (in *instance) filterFitsChart(flag string) bool {
	return flag != "namespace" || len(split(in.peek(flag))) == 1
}

// ingressClasses returns the classes that any instance selects, or nil if one selects all. Unlike a rule, the filter of external-dns
// excludes an Ingress without a class, even if the cluster has a default class.
func (c *conversion) ingressClasses() (all []string) {
	for _, in := range c.instances {
		if slices.Contains(in.sources, "ingress") && in.peek("ingress-class") == nil {
			return nil
		}
		all = appendNew(all, in.peek("ingress-class")...)
	}
	return all
}

// takeFromAll removes a flag from all instances, and returns all its values. An instance without the flag contributes the defaults.
// Differing values are reported as a problem, unless advice is noAdvice. advice must end with a condition such as "If that is not
// enough", because the message continues with ownRelease.
func (c *conversion) takeFromAll(flag, advice string, defaults ...string) (all []string) {
	var ofFirst []string
	for i, in := range c.instances {
		values := slices.Sorted(slices.Values(in.takeAll(flag)))
		if values == nil {
			values = slices.Clone(defaults)
		}
		if i == 0 {
			ofFirst = slices.Clone(values)
		}
		if advice != noAdvice && !slices.Equal(values, ofFirst) {
			in.problem("--%s is %s instead of %s, but applies to all views. %s, %s.",
				flag, strings.Join(values, ","), strings.Join(ofFirst, ","), advice, ownRelease)
		}
		added := slices.DeleteFunc(values, func(value string) bool { return slices.Contains(all, value) })
		all = append(all, added...)
	}
	return all
}

// convertAnnotationPrefixes returns the prefixes that the instances read. The chart always reads the alpha prefix by default, and adds
// the newer one if it can.
func (c *conversion) convertAnnotationPrefixes(dns tree) (prefixes []string) {
	// Flags has the default prefix of a known release, too. An unknown release may read either standard prefix.
	lacksPrefixFlag := func(in *instance) bool { return !externaldns.HasFlag(in.Flags, "annotation-prefix") }
	hasUnknownPrefix := slices.ContainsFunc(c.instances, lacksPrefixFlag)
	prefixes = c.takeFromAll("annotation-prefix", noAdvice, externaldns.Prefix)
	readsLegacyPrefix := slices.Contains(c.takeFromAll(externaldns.LegacyPrefixFlag, noAdvice), "true")
	if readsLegacyPrefix || hasUnknownPrefix {
		prefixes = appendNew(prefixes, externaldns.AlphaPrefix)
	}
	isCustom := func(p string) bool { return p != externaldns.Prefix && p != externaldns.AlphaPrefix }
	switch {
	case len(prefixes) == 1 && prefixes[0] != externaldns.AlphaPrefix:
		dns.set("annotationPrefix", prefixes[0])
	case slices.ContainsFunc(prefixes, isCustom):
		c.problems = append(c.problems, "--annotation-prefix is "+strings.Join(prefixes, " and ")+", but applies to all views. "+
			"Give the objects one prefix and the annotation webhook-view, or convert each instance alone, for a release of its own.")
	}
	return prefixes
}

// otherWithDifferentFlag returns another instance that the flag applies to and that has a different value for it, or nil.
func (c *conversion) otherWithDifferentFlag(in *instance, flag string) *instance {
	// --ignore-ingress-tls-spec, for example, only applies to instances with the source ingress. Flags that name no source apply to all.
	source := regexp.MustCompile(`ingress|service|traefik|crd|gateway|pod|openshift|gloo`).FindString(flag)
	for _, other := range c.instances {
		flagApplies := source == "" || strings.Contains(strings.Join(other.sources, " "), source)
		if flagApplies && !slices.Equal(other.peek(flag), in.peek(flag)) {
			return other
		}
	}
	return nil
}

// convertRemainingFlags passes flags on to the new external-dns, or reports them.
func (c *conversion) convertRemainingFlags() {
	for _, in := range c.instances {
		for _, flag := range in.flagsMatching(unneededFlags + "|" + providerFlags) {
			delete(in.flags, flag)
		}
		for _, flag := range in.remainingFlags() {
			c.convertRemainingFlag(in, flag)
		}
	}
}

func (c *conversion) convertRemainingFlag(in *instance, flag string) {
	other := c.otherWithDifferentFlag(in, flag)
	switch {
	case externaldns.FormatFlag(flag, in.flags[flag]) == nil:
		in.problem("--%s is unknown here. If the chart's external-dns has it, add it to webhook.externalDNS.extraArgs.", flag)
	case flag == "create-ptr" && c.installsBefore(firstWithCreatePTR):
		in.problem("--rfc2136-create-ptr is left out. For PTR records, set webhook.externalDNS.image.tag to v0.%d.0 or later, "+
			"and add --create-ptr to webhook.externalDNS.extraArgs.", firstWithCreatePTR)
	case isCredential(flag):
		in.problem("--%s is a credential. Set %s in webhook.externalDNS.env, and give the flag to plan.", flag, variableOf(flag))
	case slices.Contains([]string{"dry-run", "once", "kubeconfig", "server"}, flag):
		in.problem("--%s is left out. The new release continuously publishes the objects of the cluster in which you install it.", flag)
	case slices.Contains([]string{"traefik-enable-legacy", "crd-source-apiversion", "crd-source-kind"}, flag):
		in.problem("--%s is left out. The webhook only reads the groups traefik.io and externaldns.k8s.io: migrate the objects.", flag)
	case other != nil:
		in.problem("--%s differs from %s, and is left out. To use it for all views, add it to webhook.externalDNS.extraArgs. Otherwise, %s.",
			flag, other.object, ownRelease)
	default:
		for _, arg := range externaldns.FormatFlag(flag, c.takeFromAll(flag, noAdvice)) {
			c.values.add("externalDNS.extraArgs", arg)
			c.planFlags = append(c.planFlags, arg)
		}
	}
}

func variableOf(flag string) string {
	return "EXTERNAL_DNS_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// split returns the elements of lists with commas.
func split(lists []string) []string {
	return strings.FieldsFunc(strings.Join(lists, ","), func(r rune) bool { return r == ',' })
}
