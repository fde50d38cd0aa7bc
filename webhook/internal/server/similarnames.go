package server

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
)

// maxSimilar is the number of similar names that similarNames describes.
const maxSimilar = 3

// similarNames describes the requested names that may be meant to be a host.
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
		requesters := objects.ByHost(other)
		requester := requesters[0]
		if i := slices.IndexFunc(requesters, func(c *claim.Claim) bool { return c.Names(other) }); i >= 0 {
			requester = requesters[i]
		}
		all = append(all, requester.String()+" requests "+requested)
	}
	slices.Sort(all)
	return all[:min(len(all), maxSimilar)]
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
