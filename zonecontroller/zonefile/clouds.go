package zonefile

import (
	"slices"
	"strings"
)

// isCloudAlias reports whether the words after a name are an alias in an export of Route 53 (by cli53) or Azure DNS.
func isCloudAlias(words []word) bool {
	i := slices.Index(words, word{text: "ALIAS"})
	return i > 0 && slices.Contains([]string{"AWS", "AZURE"}, words[i-1].text)
}

// warnOfRoute53 warns of a record that is valid in a zone file, but means something else in Route 53.
func (r *reader) warnOfRoute53(p *position, e entry) {
	if label, _, _ := strings.Cut(e.words[0].text, "."); label == `\052` {
		r.warn(p, `\052 is read as the digit 4: write * if it is a wildcard of Route 53`)
	}
	if strings.Contains(e.comment, "AWS routing=") {
		r.warn(p, "the routing policy of Route 53 is ignored, so all records of %s are answered together: keep only the active ones",
			clipped(p.owner))
	}
}
