package resolver

import "slices"

const (
	// rememberedAnswers is the number of lookups from which a rotation is recognized.
	rememberedAnswers = 16
	// recentAnswers is the number of lookups in which an address of a rotating answer must occur to stay.
	recentAnswers = 4
	// rotatingChanges is the number of changes in these lookups from which an answer rotates. A failover and its return are two.
	rotatingChanges = 3
)

// history has the last answers for one address family of a host, each sorted, the latest last.
type history [][]string

// with returns the history after an answer.
func (h history) with(answer []string) history {
	return append(slices.Clone(h[max(0, len(h)+1-rememberedAnswers):]), answer)
}

// addresses returns what follows the published addresses: the latest answer, unless that only rotates among the known addresses.
func (h history) addresses(published []string) []string {
	latest, changes := h[len(h)-1], 0
	for i := 1; i < len(h); i++ {
		if !slices.Equal(h[i-1], h[i]) {
			changes++
		}
	}
	known := slices.Concat(h[:len(h)-1]...)
	isNew := func(address string) bool { return !slices.Contains(known, address) }
	recent := slices.Concat(h[max(0, len(h)-recentAnswers):]...)
	hasLeft := func(address string) bool { return !slices.Contains(recent, address) }
	if changes < rotatingChanges || len(published) == 0 || slices.ContainsFunc(latest, isNew) || slices.ContainsFunc(published, hasLeft) {
		return latest
	}
	return published
}
