package convert

import (
	"cmp"
	"slices"
)

// Up to v0.21, a flag of external-dns selects Pi-hole's API, and its default is 5. Later releases only support 6, and reject the flag.
const (
	piholeVersionFlag   = "pihole-api-version"
	firstWithoutPihole5 = 22
)

func (in *instance) isPihole() bool { return in.provider == "pihole" }

// usesPihole5 reports whether the instance needs an API that later releases lack.
func (in *instance) usesPihole5() bool {
	api := cmp.Or(in.peek(piholeVersionFlag)...)
	return in.isPihole() && (api == "5" || api == "" && in.Before(firstWithoutPihole5))
}

// convertPiholeVersion adds the flag to an entry of the chart's providers, if the new external-dns has it.
func (in *instance) convertPiholeVersion(entry tree) {
	hasFlag := in.installsBefore(firstWithoutPihole5)
	if in.usesPihole5() && !hasFlag {
		in.problem("It uses the API of Pi-hole 5, which external-dns %s lacks. Upgrade to Pi-hole 6, or %s.", in.release, ownRelease)
	}
	isOtherProvider := func(other *instance) bool { return other.servedByExternalDNS() && !other.isPihole() }
	if in.usesPihole5() && slices.ContainsFunc(in.instances, isOtherProvider) {
		in.problem("It uses the API of Pi-hole 5, which cannot run beside another provider. Upgrade to Pi-hole 6, or %s.", ownRelease)
	}
	if api := in.take(piholeVersionFlag); api != "" && hasFlag {
		entry.add("args", "--"+piholeVersionFlag+"="+api)
		in.note("Remove --%s from the values when you upgrade external-dns to v0.%d or later.", piholeVersionFlag, firstWithoutPihole5)
	}
}

// givePiholeAnOwner gives each instance for Pi-hole with --registry=noop the ownership and the policy of an instance with ownership
// records. Its view stores the owners in the cluster, and adopts the records that equal its own, so it needs no takeover.
func (c *conversion) givePiholeAnOwner() {
	i := slices.IndexFunc(c.instances, func(in *instance) bool { return !in.isPihole() && cmp.Or(in.peek("registry")...) == "" })
	if i < 0 {
		return
	}
	owner := c.instances[i]
	for _, in := range c.instances {
		if !in.isPihole() || cmp.Or(in.peek("registry")...) != "noop" {
			continue
		}
		in.note("Its view owns the records in Pi-hole that equal what it would write, and no longer changes others. %s",
			policyChange(in.policy(), owner.policy()))
		shared := append(ownershipFlags(), "registry")
		if in.policy() != "create-only" { // that must not begin to change records, so it is reported if it differs
			shared = append(shared, "policy")
		}
		for _, flag := range shared {
			delete(in.flags, flag)
			if values := owner.peek(flag); values != nil {
				in.flags[flag] = slices.Clone(values)
			}
		}
	}
}

func (in *instance) policy() string { return cmp.Or(cmp.Or(in.peek("policy")...), "sync") }

// policyChange says which names are deleted in Pi-hole after its instance has got an owner.
func policyChange(before, after string) string {
	switch {
	case after != "sync" || before == "create-only":
		return "With the release's policy, it deletes no name."
	case before == "sync":
		return "Names still leave with their objects, but records that were made by hand now stay."
	}
	return "Unlike with --policy=upsert-only, names now leave with their objects. Delete those of former objects in Pi-hole yourself."
}
