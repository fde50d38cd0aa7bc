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

// noteTarget stores the name in the value of a record if its last label could be a top-level domain.
func (r *reader) noteTarget(p *position, typ uint16, values []word) {
	var text string
	switch typ {
	case dns.TypeCNAME, dns.TypeDNAME, dns.TypeMX, dns.TypeNAPTR, dns.TypeNS, dns.TypePTR, dns.TypeSRV:
		text = values[len(values)-1].text
	case dns.TypeSOA:
		text = values[0].text
	case dns.TypeHTTPS, dns.TypeSVCB:
		text = values[min(1, len(values)-1)].text
	}
	dot := strings.LastIndexByte(text, '.')
	label := strings.ToLower(text[dot+1:])
	isAlphabetic := len(label) > 1 && strings.Trim(label, "abcdefghijklmnopqrstuvwxyz") == ""
	if dot > 0 && isAlphabetic && p.origin != "." {
		r.targets = append(r.targets, relativeTarget{*p, text, label})
	}
}

// warnOfMissingDots warns of relative targets in a subdomain without any record: shop.example.com is meant as a full name, unless the
// zone has names at or below "com".
func (r *reader) warnOfMissingDots() {
	if len(r.targets) == 0 {
		return
	}
	exists := map[string]bool{}
	for _, rec := range r.records {
		name := rec.Header().Name
		for _, start := range dns.Split(name) {
			exists[name[start:]] = true
		}
	}
	for _, t := range r.targets {
		origin := cmp.Or(t.origin, r.zone)
		if !exists[t.lastLabel+"."+origin] {
			r.warn(&t.position, "%s has no final dot, so it is read as %s, which is not in the file: add the dot if it is a full name",
				clipped(t.text), clipped(t.text+"."+origin))
		}
	}
}
