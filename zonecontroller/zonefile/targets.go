package zonefile

import (
	"cmp"
	"strings"

	"github.com/miekg/dns"
)

// relativeTarget is a name in a value that looks like a full name, but has no final dot.
type relativeTarget struct {
	position
	text      string
	lastLabel string // in lower case
}

// targetsIn returns the names in the value of a record.
func targetsIn(typ uint16, values []word) []word {
	switch typ {
	case dns.TypeCNAME, dns.TypeDNAME, dns.TypeMX, dns.TypeNAPTR, dns.TypeNS, dns.TypePTR, dns.TypeSRV:
		return values[len(values)-1:] // the last word
	case dns.TypeSOA:
		return values[:min(2, len(values))] // the server and the mailbox
	case dns.TypeHTTPS, dns.TypeSVCB:
		return values[1:min(2, len(values))] // the word after the priority
	}
	return nil
}

// noteTarget stores a name in the value of a record if its last label could be a top-level domain.
func (r *reader) noteTarget(p *position, text string) {
	dot := strings.LastIndexByte(text, '.')
	label := strings.ToLower(text[dot+1:])
	isAlphabetic := len(label) > 1 && strings.Trim(label, "abcdefghijklmnopqrstuvwxyz") == ""
	hasSeveralLabels := dot > 0 && text[dot-1] != '\\'
	if hasSeveralLabels && isAlphabetic && p.origin != "." {
		r.targets = append(r.targets, relativeTarget{*p, text, label})
	}
}

// warnOfMissingDots warns of targets that probably lack their final dot. In the zone example.org, shop.example.com is read as
// shop.example.com.example.org. That is only plausible if the zone has names below com.example.org, or delegates that name.
func (r *reader) warnOfMissingDots() {
	if len(r.targets) == 0 {
		return
	}
	hasNamesBelow := map[string]bool{}
	for _, rec := range r.records {
		name := rec.Header().Name
		coversSubdomains := rec.Header().Rrtype == dns.TypeNS || rec.Header().Rrtype == dns.TypeDNAME
		for _, start := range dns.Split(name) { // the offset of each label
			isParent := start > 0
			if isParent || coversSubdomains {
				hasNamesBelow[name[start:]] = true
			}
		}
	}
	for _, t := range r.targets {
		origin := cmp.Or(t.origin, r.zone)
		if !hasNamesBelow[t.lastLabel+"."+origin] {
			r.warn(&t.position, "%s has no final dot, so it is read as %s, which is not in the file: add the dot if it is a full name",
				clipped(t.text), clipped(t.text+"."+origin))
		}
	}
}
