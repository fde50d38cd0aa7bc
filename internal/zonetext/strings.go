package zonetext

import (
	"regexp"
	"slices"
	"strings"

	"github.com/miekg/dns"
)

// Joined describes what changes if the strings of a TXT record are joined, and split again after every 255 bytes. It returns "" for other
// records, if the strings stay the same, and for SPF, DKIM and DMARC, whose readers join them.
func Joined(rr dns.RR) string {
	txt, ok := rr.(*dns.TXT)
	if !ok || len(txt.Txt) < 2 {
		return ""
	}
	name := strings.TrimSuffix(dns.CanonicalName(txt.Hdr.Name), ".")
	last := len(txt.Txt) - 1
	isShort := func(s string) bool { return len(escape.ReplaceAllString(s, ".")) < 255 } // an escape sequence counts as one byte
	staysTheSame := txt.Txt[last] != "" && !slices.ContainsFunc(txt.Txt[:last], isShort)
	if staysTheSame || strings.Contains(name, "._domainkey.") || joinedByReaders.MatchString(strings.Join(txt.Txt, "")) {
		return ""
	}
	return name + " TXT: the strings of a record are joined into one, because objects and exports cannot keep them apart. That breaks " +
		"DNS-SD and other clients that read each string: for those, remove the record from the output, and add it with nsupdate"
}

var (
	escape          = regexp.MustCompile(`\\(\d{3}|.)`)
	joinedByReaders = regexp.MustCompile(`(?i)^v=(spf1|DKIM1|DMARC1)\b`)
)
