package finding

import (
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

// survey is what only a pass over all objects shows.
type survey struct {
	mentions   map[string][]*claim.Claim // by host: the objects that have it in a place where it has no effect
	unusedKeys map[metadataKey]bool      // the keys that rules read, and that no object has
}

// metadataKey is the key of either a label or an annotation.
type metadataKey struct{ label, annotation string }

func surveyOf(k Keys, objects claim.Facts) *survey {
	s := &survey{mentions: map[string][]*claim.Claim{}, unusedKeys: map[metadataKey]bool{}}
	if objects == nil {
		return s
	}
	for _, key := range k.Labels {
		s.unusedKeys[metadataKey{label: key}] = true
	}
	for _, key := range k.Annotations {
		s.unusedKeys[metadataKey{annotation: key}] = true
	}
	for c := range claim.All(objects) {
		maps.DeleteFunc(s.unusedKeys, func(key metadataKey, _ bool) bool { return c.Labels[key.label]+c.Annotations[key.annotation] != "" })
		for _, host := range k.mentionedHosts(c) {
			if !requests(c, host) || !strings.Contains(host, ".") {
				s.mentions[host] = append(s.mentions[host], c)
			}
		}
	}
	return s
}

// IntendedHost returns the first host that an object has in a place where it has no effect, or "".
func (e *Examiner) IntendedHost(c *claim.Claim) (first string) {
	for _, host := range e.installation.mentionedHosts(c) {
		if first == "" || host < first {
			first = host
		}
	}
	return first
}

// maxMentioning limits the result of Mentioning.
const maxMentioning = 3

// Mentioning returns some of the objects that have a host, or only its first label, in a place where it has no effect.
func (e *Examiner) Mentioning(host string) []*claim.Claim {
	all := slices.Concat(e.survey().mentions[host], e.survey().mentions[firstLabel(host)])
	slices.SortFunc(all, func(a, b *claim.Claim) int { return a.Compare(b.Ref) })
	all = slices.Compact(all)
	return all[:min(len(all), maxMentioning)]
}
