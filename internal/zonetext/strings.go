package zonetext

import (
	"regexp"
	"slices"
	"strings"

	"github.com/miekg/dns"
)

// Joined returns a warning if an import or export would damage a TXT record, and "" otherwise. Both join the strings of a record, and the
// result is split again after every 255 bytes: "a=1" "b=2" becomes "a=1b=2".
func Joined(rr dns.RR) string {
	txt, ok := rr.(*dns.TXT)
	if !ok || len(txt.Txt) < 2 {
		return ""
	}
	name := strings.TrimSuffix(dns.CanonicalName(txt.Hdr.Name), ".")
	if keepsBoundaries(txt.Txt) || isJoinedByReaders(name, txt.Txt) {
		return ""
	}
	return name + " TXT: the strings of a record are joined into one, because objects and exports cannot keep them apart. That breaks " +
		"DNS-SD and other clients that read each string: for those, remove the record from the output, and add it with nsupdate"
}

// keepsBoundaries reports whether the strings are already split after every 255 bytes.
func keepsBoundaries(parts []string) bool {
	leading, last := parts[:len(parts)-1], parts[len(parts)-1]
	isShort := func(s string) bool { return len(escape.ReplaceAllString(s, ".")) < 255 } // an escape sequence counts as one byte
	return last != "" && !slices.ContainsFunc(leading, isShort)
}

// isJoinedByReaders reports whether a record is for SPF, DKIM or DMARC, whose readers join the strings anyway.
func isJoinedByReaders(name string, parts []string) bool {
	isDKIMKey := strings.Contains(name, "._domainkey.")
	return isDKIMKey || mailVersionTag.MatchString(strings.Join(parts, ""))
}

var (
	escape         = regexp.MustCompile(`\\(\d{3}|.)`)
	mailVersionTag = regexp.MustCompile(`(?i)^v=(spf1|DKIM1|DMARC1)\b`)
)
