package simulation

import (
	"hash/crc32"
	"math/rand/v2"

	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/resolver"
)

// generateWrapped returns the history of generate, with each target as the member of a combined one. So combined targets meet all rules,
// kinds and faults. No other member can replace the wrapped one, so the settled states remain valid.
func generateWrapped(seed uint64) *history {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 3))}
	for {
		h := generate(seed)
		h.Installation.Wrappers = some(g, pick(g, 1, 1, 2), firstMember, allMember, resolveMember)
		if h.valid() {
			return h
		}
	}
}

// wrapped returns the targets as members of the wrappers. The outermost wrapper of each target takes its name.
func wrapped(targets tree.Targets, wrappers []memberKind) tree.Targets {
	if len(wrappers) == 0 {
		return targets
	}
	all := tree.Targets{}
	for name, target := range targets {
		for _, kind := range wrappers {
			inner := name + "-in-" + string(kind)
			all[inner] = target
			target = map[memberKind]tree.Target{
				firstMember:   {First: []string{inner}},
				allMember:     {All: []string{inner}},
				resolveMember: {Resolve: &tree.Resolve{Target: inner, NameServers: []string{lookupServer}}},
			}[kind]
		}
		all[name] = target
	}
	return all
}

// constantAnswer returns an address that depends only on the host name.
func constantAnswer(host string) resolver.Answer {
	return resolver.Answer{Addresses: []string{sourceIPv4(int(crc32.ChecksumIEEE([]byte(host))%256), 0)}, TTL: lookupTTL}
}
