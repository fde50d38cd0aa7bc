package updateurl

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

const (
	placeholder4 = "{ipv4}"
	placeholder6 = "{ipv6}"
)

// unknownPlaceholder returns the first word in braces that is not a placeholder, or "".
func unknownPlaceholder(text string) string {
	if strings.Count(text, "{") == strings.Count(text, placeholder4)+strings.Count(text, placeholder6) {
		return ""
	}
	for _, word := range regexp.MustCompile(`\{[\w-]+\}`).FindAllString(text, -1) {
		if word != placeholder4 && word != placeholder6 {
			return word
		}
	}
	return ""
}

// addresses are those that a call reports. A family that it does not report is zero.
type addresses struct {
	IPv4 netip.Addr `json:"ipv4,omitzero"`
	IPv6 netip.Addr `json:"ipv6,omitzero"`
}

// String returns, for example, "5.9.10.11 and 2620:fe::10".
func (a addresses) String() string {
	if a.IPv4.IsValid() && a.IPv6.IsValid() {
		return a.IPv4.String() + " and " + a.IPv6.String()
	}
	return text(a.IPv4) + text(a.IPv6)
}

// addsTo reports whether one of the addresses is not among those that were sent. A lost family adds nothing: its record stays.
func (a addresses) addsTo(sent addresses) bool {
	return a.IPv4.IsValid() && a.IPv4 != sent.IPv4 || a.IPv6.IsValid() && a.IPv6 != sent.IPv6
}

// text returns an address, or "" if it is zero.
func text(a netip.Addr) string {
	if !a.IsValid() {
		return ""
	}
	return a.String()
}

// has reports whether the URL or the text has a placeholder.
func (t template) has(placeholder string) bool {
	return strings.Contains(t.url, placeholder) || strings.Contains(t.post, placeholder)
}

// addresses returns the addresses to report. If there must be no call, it returns the Status that says why.
func (t template) addresses(v4, v6 wanip.Reading) (addresses, *Status) {
	uses4, uses6 := t.has(placeholder4), t.has(placeholder6)
	if !uses4 && !uses6 {
		uses4, uses6 = v4.Kind != wanip.Absent, true
	}
	uses6 = uses6 && (!uses4 || t.service.families != onlyIPv4)
	// A service that gets no IPv4 address may take that of the connection, so IPv4 can only be omitted if the way to do that is known.
	needs4 := uses4 && (!t.has(placeholder6) || len(t.service.ipv4.names) == 0 || t.hasInPath(placeholder4))
	needs6 := uses6 && (!uses4 || t.hasInPath(placeholder6))

	var a addresses
	lacks4, lacks6 := missing(wanip.IPv4, v4), missing(wanip.IPv6, v6)
	if uses4 && lacks4 == nil {
		a.IPv4 = v4.Addr
	}
	if uses6 && lacks6 == nil {
		a.IPv6 = v6.Addr
	}
	switch isEmpty := a == (addresses{}); {
	case lacks4 != nil && (needs4 || isEmpty && uses4 && v4.Kind != wanip.Absent):
		return addresses{}, lacks4
	case lacks6 != nil && (needs6 || isEmpty):
		return addresses{}, lacks6
	}
	return a, nil
}

// hasInPath reports whether a placeholder is in a place from which it cannot be omitted.
func (t template) hasInPath(placeholder string) bool {
	base, _, _ := strings.Cut(t.url, "?")
	return strings.Contains(base, placeholder)
}

// missing returns the Status of a URL that needs an address which is not known, or nil if it is known.
func missing(family wanip.Family, r wanip.Reading) *Status {
	switch r.Kind {
	case wanip.Known:
		return nil
	case wanip.Absent:
		return &Status{Invalid, fmt.Sprintf("%[1]s.mode: off: must be another mode, because the request needs {%[1]s}", family)}
	}
	return &Status{Waiting, fmt.Sprintf("the %s address is not known", family)}
}

// fill returns the URL and the text to post, with the addresses in place of the placeholders.
func (t template) fill(a addresses) (url, post string) {
	q := parseQuery(t.url)
	if !a.IPv4.IsValid() && t.has(placeholder6) {
		q = q.without(placeholder4).keeping(t.service.ipv4)
	}
	if !a.IPv6.IsValid() && t.has(placeholder4) {
		q = q.without(placeholder6).keeping(t.service.ipv6)
	}
	replacer := strings.NewReplacer(placeholder4, text(a.IPv4), placeholder6, text(a.IPv6))
	return replacer.Replace(q.String()), replacer.Replace(t.post)
}
