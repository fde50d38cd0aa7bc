package server

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
)

// maxSimilar is the number of similar names that similarNames describes.
const maxSimilar = 3

// similarNames returns hints for a host that no object requests: each names an object that may have been meant to request it.
func similarNames(host string, objects claim.Facts) (all []string) {
	for other := range claim.Hosts(objects) {
		var requested string
		switch {
		case other == "*."+host:
			requested = other + ", which only covers the names below " + host
		case isSimilar(host, other):
			requested = "the similar name " + other
		default:
			continue
		}
		all = append(all, requesterOf(other, objects).String()+" requests "+requested)
	}
	slices.Sort(all)
	return all[:min(len(all), maxSimilar)]
}

// requesterOf returns one of the objects that request a host. It prefers an object with the exact name to one with a wildcard.
func requesterOf(host string, objects claim.Facts) *claim.Claim {
	requesters := objects.ByHost(host)
	hasExactName := func(c *claim.Claim) bool { return c.Names(host) }
	if i := slices.IndexFunc(requesters, hasExactName); i >= 0 {
		return requesters[i]
	}
	return requesters[0]
}

// isSimilar reports whether two names differ only in their domain, or by a typing error in the first label.
func isSimilar(a, b string) bool {
	first, domain, _ := strings.Cut(a, ".")
	otherFirst, otherDomain, _ := strings.Cut(b, ".")
	if first == otherFirst {
		return domain != otherDomain
	}
	const maxLengthDifference = 1
	lengthDifference := max(len(a)-len(b), len(b)-len(a))
	isPossible := domain == otherDomain && lengthDifference <= maxLengthDifference
	return isPossible && spelling.IsTypo(otherFirst, first)
}
