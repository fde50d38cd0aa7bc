package policy

import (
	"slices"
	"strings"
)

// An alias is a CNAME that the author of a DNSEndpoint or of an ExternalName Service has written, usually for another provider's service.
// The host name in the status of a load balancer is no alias: it stands for the object's own addresses. The public addresses of a
// DNSEndpoint are treated like an alias, because they are also written for a server elsewhere.

// keptAlias returns the outcome that publishes the alias instead of the target of o.
func (o *outcome) keptAlias() outcome {
	return outcome{action: Keep, rank: o.rank, rule: o.rule, ttl: o.ttl, share: o.share, ready: o.ready}
}

// keepsAlias reports whether a rule leaves the CNAME of a request unchanged, although it rewrites. Every rule does so for a name with an
// underscore label, such as that of a DKIM key, because no client connects to its address.
func (req *requestInView) keepsAlias(rule *rule) certainty {
	isHostName := baseHost(req.host.name) == ""
	if rule.action != Rewrite || isHostName && !rule.keepAliases {
		return no
	}
	isAlias := req.mayBeAlias()
	if isAlias == no {
		return no
	}

	// Flags of external-dns can replace the object's own targets, so the reported ones must be aliases, too.
	targets := slices.Concat(req.targets, req.unclaimed)
	isOfAnyObject := func(target string) bool { // external-dns merges the targets of several objects under one label
		return slices.ContainsFunc(req.host.requests, func(other request) bool { return slices.Contains(other.targets, target) })
	}
	for _, rc := range req.host.reported {
		if rc.isAddressOrCNAME() && req.isInLabelOf(rc) {
			targets = append(targets, slices.DeleteFunc(slices.Clone(rc.targets), isOfAnyObject)...)
		}
	}
	isRewritten := func(target string) bool {
		if isAddress(target) { // an address in nat belongs to the cluster, even if it is public
			return !rule.keepAliases || req.claim.Kind != "crd" || isPrivate(target) || rule.answer.usesOwn()
		}
		return isHostName && !req.host.run.isForeign(req.view, target)
	}
	if len(targets) == 0 || slices.ContainsFunc(targets, isRewritten) {
		return no
	}
	return isAlias
}

// mayBeAlias reports whether a CNAME of the object would be an alias.
func (req *request) mayBeAlias() certainty {
	switch c := req.claim; {
	case c.Kind == "crd", c.ServiceType == "ExternalName":
		return yes
	case c.Kind == "service" && req.isUnreadable():
		return maybe
	}
	return no
}

// isForeign reports whether a name is outside the view's zones, and outside the domains for private use, such as cluster.local.
func (r *run) isForeign(v *view, name string) bool {
	return !r.covers(v, name) && !strings.HasSuffix(name, ".local") && !strings.HasSuffix(name, ".internal")
}
