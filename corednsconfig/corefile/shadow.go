package corefile

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// Shadowed returns a *Fault for each line that applied to the wanted zones and no longer does: once these zones
// have blocks of their own, CoreDNS sends their queries only to those. It also returns one, with the reason Bypass, for
// each line that keeps such queries from these blocks. src must be valid.
func Shadowed(src []byte, p Process, want []Forward) []*Fault {
	f, err := Parse(src, p)
	if err != nil {
		return nil
	}
	var found []*Fault
	for _, b := range f.blocks {
		lostZones := b.lostZones(want)
		for _, d := range b.directives {
			if fault := b.bypass(d, want); fault != nil {
				found = append(found, fault)
			}
			if named := d.lostNames(lostZones); len(named) > 0 {
				found = append(found, named...)
			} else if fault := d.lostGeneralEffect(lostZones); fault != nil {
				found = append(found, fault)
			}
		}
	}
	return found
}

// lostZones returns the wanted zones whose queries a user's block has received so far, because it serves a zone above them.
func (b Block) lostZones(want []Forward) (lost []string) {
	if b.isOursOrAltered() {
		return nil
	}
	for _, zone := range zonesOf(want) {
		zone = canonical(zone)
		isAbove := func(k Key) bool { return k.Zone != zone && within(zone, k.Zone) }
		if slices.ContainsFunc(b.Keys, isAbove) {
			lost = append(lost, zone)
		}
	}
	return lost
}

// lostNames returns a fault for each name of a directive that is in one of these zones, or above one.
func (d directive) lostNames(lostZones []string) (found []*Fault) {
	for _, l := range d.subjects() {
		for _, word := range l.Words {
			if zone, relation := relatedZone(d.name, word, lostZones); zone != "" {
				found = append(found, &Fault{File: l.first.file, Line: l.first.line, Reason: Shadow, Text: fmt.Sprintf(
					"%s: %s %s zone %s, whose queries now go to the upstreams, so this line no longer applies to that zone",
					d.name, word, relation, zone,
				)})
			}
		}
	}
	return found
}

// bypass returns a fault if the directive is an active autopath. A pod first queries a name with its search domain, and autopath then
// resolves the name itself with the plugins of its own block, whichever block has the zone.
func (b Block) bypass(d directive, want []Forward) *Fault {
	if d.name != "autopath" {
		return nil
	}
	if slices.Contains(d.args(), "@kubernetes") && !b.verifiesPods() {
		return nil
	}
	zones := slices.DeleteFunc(zonesOf(want), func(zone string) bool { // reverse lookups use no search domain
		return within(canonical(zone), "in-addr.arpa") || within(canonical(zone), "ip6.arpa")
	})
	if len(zones) == 0 {
		return nil
	}
	return &Fault{File: d.tokens[0].file, Line: d.tokens[0].line, Reason: Bypass, Text: fmt.Sprintf(
		"autopath: the first query of a pod is answered in this block, so names that its upstreams also have get their answer, usually the "+
			"public one: remove autopath, or use names with a trailing dot for %s", strings.Join(zones, ", "),
	)}
}

// verifiesPods reports whether the kubernetes plugin knows the namespaces of its clients, which autopath needs.
func (b Block) verifiesPods() bool {
	isPodsVerified := func(l Line) bool { return slices.Equal(l.Words, []string{"pods", "verified"}) }
	return slices.ContainsFunc(b.directives, func(d directive) bool {
		return d.name == "kubernetes" && slices.ContainsFunc(d.line().Inner, isPodsVerified)
	})
}

// within reports whether the name is in the zone. Both must be canonical.
func within(name, zone string) bool {
	return zone == "" || name == zone || strings.HasSuffix(name, "."+zone)
}

// relatedZone returns the first zone that is related to a word of a directive, and how. The word can be a name, a zone, a
// network or a regular expression.
func relatedZone(plugin, word string, zones []string) (zone, relation string) {
	names := namesIn(plugin, word)
	for _, zone := range zones {
		for _, name := range names {
			name = canonical(name)
			switch {
			case within(name, zone):
				return zone, "is in"
			// The reverse zones of all networks are in every cluster's Corefile, so they do not refer to this zone.
			case name != "" && name != "in-addr.arpa" && name != "ip6.arpa" && within(zone, name):
				return zone, "holds"
			}
		}
	}
	return "", ""
}

// namesIn returns the domain names that an argument of a plugin can stand for.
func namesIn(plugin, word string) []string {
	if plugin == "azure" || plugin == "clouddns" || plugin == "route53" {
		return strings.Split(word, ":") // for example example.org.:Z1Z2Z3, with the service's ID of the zone
	}
	zones, err := reverseZones(word) // returns the word itself unless it is a network
	if isNetwork := err == nil && zones[0] != word; isNetwork {
		return zones
	}
	// A regular expression is read as a name: ^a\.example$ becomes a.example.
	return []string{strings.ReplaceAll(strings.Trim(word, "^$"), `\.`, ".")}
}

// subjects returns the words that select the names or zones of a directive, by line. Other words can be names too, for
// example of an upstream or a file, or in an answer.
func (d directive) subjects() []Line {
	line := d.line()
	args := line.skipWords(1)
	switch d.name {
	case "forward", "grpc", "proxy": // forward ZONE UPSTREAM...
		args.Words = args.Words[:min(1, len(args.Words))]
		return []Line{args}
	case "file", "sign": // file FILE [ZONE...]
		return []Line{line.skipWords(2)}
	case "hosts": // hosts FILE [ZONE...]
		all := []Line{line.skipWords(2)}
		for _, option := range line.Inner {
			if _, err := netip.ParseAddr(option.Words[0]); err == nil { // ADDRESS NAME...
				all = append(all, option.skipWords(1))
			}
		}
		return all
	case "template": // template CLASS TYPE [ZONE...]
		all := []Line{line.skipWords(3)}
		for _, option := range line.Inner {
			if option.Words[0] == "match" {
				all = append(all, option.skipWords(1))
			}
		}
		return all
	case "rewrite":
		var all []Line
		for _, rule := range append([]Line{args}, line.Inner...) {
			all = append(all, rewritten(rule))
		}
		return all
	}
	return []Line{args}
}

// skipWords returns the line without its first n words.
func (l Line) skipWords(n int) Line {
	l.Words = l.Words[min(n, len(l.Words)):]
	return l
}

// rewritten returns the name that a rewrite rule matches, such as a.example in "stop name exact a.example b.example". A rule for
// answers matches no queries, so its result is empty.
func rewritten(rule Line) Line {
	keywords := []string{"continue", "stop", "name", "cname", "ttl", "rcode", "exact", "prefix", "suffix", "substring", "regex"}
	i := slices.IndexFunc(rule.Words, func(word string) bool { return !slices.Contains(keywords, word) })
	if i < 0 || rule.Words[0] == "answer" {
		return Line{}
	}
	return Line{Words: rule.Words[i : i+1], first: rule.first}
}
