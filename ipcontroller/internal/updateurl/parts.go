package updateurl

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// The suffixes of the records that a URL can have beside its first.
const (
	ipv6Suffix   = "_ipv6"
	hostSuffix   = "_host" // with the host's position
	noticeSuffix = "_told"
)

// part is a request that succeeds or fails on its own. Most URLs have one.
type part struct {
	label     string // for users; empty if it is the whole URL
	suffix    string // of its record
	template  template
	addresses addresses // zero while those that it needs are not known
	last      record
	told      []string // of a notice: the failures that have been reported once it is accepted
}

// parts returns a part for each family if the service needs that, and for each host after a refusal that may concern only some of them.
func (t template) parts(stored map[string]record, a addresses) (parts []part) {
	families := []part{{addresses: a}}
	if t.service.families == inTwoCalls && t.has(placeholder4) && t.has(placeholder6) {
		families = []part{
			{label: "IPv4", addresses: addresses{IPv4: a.IPv4}},
			{label: "IPv6", suffix: ipv6Suffix, addresses: addresses{IPv6: a.IPv6}},
		}
	}
	for _, p := range families {
		p.template, p.last = t, stored[p.suffix].of(t.fingerprint)
		if p.last.State == Refused && !p.last.OfAccount && len(t.hosts()) > 1 {
			parts = append(parts, p.byHost(stored)...)
		} else {
			parts = append(parts, p)
		}
	}
	return parts
}

// byHost returns a part for each host. They are labelled by position, because a name is a part of the URL.
func (p part) byHost(stored map[string]record) (parts []part) {
	hosts := p.template.hosts()
	for i, host := range hosts {
		one := p
		one.label = strings.TrimSpace(fmt.Sprintf("%s host %d of %d", p.label, i+1, len(hosts)))
		one.suffix += hostSuffix + strconv.Itoa(i+1)
		one.template.url = parseQuery(p.template.url).with(p.template.service.hostList, host).String()
		if one.last = stored[one.suffix].of(p.last.Fingerprint); one.last.State == "" {
			one.last = p.last.ofHost(i)
		}
		parts = append(parts, one)
	}
	return parts
}

// isDue reports whether the part must be called now.
func (p part) isDue(now time.Time) bool {
	if p.suffix == noticeSuffix { // it only exists while there is something to tell
		return p.last.State == Accepted || p.last.isDue(p.addresses, 0, now)
	}
	return p.addresses != (addresses{}) && p.last.isDue(p.addresses, p.template.refresh, now)
}
