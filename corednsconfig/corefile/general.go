package corefile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// lostGeneralEffect returns a fault if a directive changes the answers of some zones without naming them, or nil. lostZones are the
// zones whose queries no longer reach its block.
func (d directive) lostGeneralEffect(lostZones []string) *Fault {
	zones := slices.DeleteFunc(slices.Clone(lostZones), func(zone string) bool { return !d.changesAnswersIn(zone) })
	if len(zones) == 0 {
		return nil
	}
	return &Fault{File: d.tokens[0].file, Line: d.tokens[0].line, Reason: Shadow, Text: fmt.Sprintf(
		"%s: this line no longer applies to %s, so pods get the answers of the upstreams unchanged",
		strings.Join(d.line().Words, " "), strings.Join(zones, ", "),
	)}
}

// changesAnswersIn reports whether a directive changes or refuses answers in a zone of its block, although it does not name that zone.
func (d directive) changesAnswersIn(zone string) bool {
	line := d.line()
	switch d.name {
	case "any", "dns64", "firewall", "header":
		return true
	case "acl", "dnssec", "rrl": // PLUGIN [ZONE...]
		return meansAllZones(line.skipWords(1).Words)
	case "template":
		return templateAppliesTo(line, zone)
	case "rewrite": // a rule follows the name, or is in braces
		rules := append([]Line{line.skipWords(1)}, line.Inner...)
		return slices.ContainsFunc(rules, func(rule Line) bool { return rewritesIn(rule, zone) })
	}
	return false
}

// templateAppliesTo reports whether a template is for all zones, and its match options, if any, match hosts of this one.
func templateAppliesTo(line Line, zone string) bool {
	var patterns []string
	for _, option := range line.Inner {
		if option.Words[0] == "match" {
			patterns = append(patterns, option.Words[1:]...)
		}
	}
	matches := len(patterns) == 0 || slices.ContainsFunc(patterns, func(pattern string) bool { return matchesHostsIn(pattern, zone) })
	zones := line.skipWords(3).Words // template CLASS TYPE [ZONE...]
	return matches && meansAllZones(zones)
}

func meansAllZones(zones []string) bool { return len(zones) == 0 || slices.Contains(zones, ".") }

// rewritesIn reports whether a rule of the plugin rewrite applies to a zone that it does not name.
func rewritesIn(rule Line, zone string) bool {
	subject := rewritten(rule).Words // what the rule matches: its first word after keywords such as stop, name and regex
	switch {
	case len(subject) == 0:
		return false
	case slices.Contains([]string{"type", "class", "edns0"}, subject[0]):
		return true // the rule does not depend on the name
	case slices.Contains(rule.Words, "prefix"):
		return true // names in any zone can have the prefix
	case slices.Contains(rule.Words, "regex"):
		return matchesHostsIn(subject[0], zone)
	case slices.Contains(rule.Words, "suffix"), slices.Contains(rule.Words, "substring"):
		return strings.Contains("."+zone+".", subject[0])
	}
	return false
}

// matchesHostsIn reports whether a regular expression matches an arbitrary host of a zone.
func matchesHostsIn(pattern, zone string) bool {
	matches, err := regexp.MatchString(pattern, "host."+zone+".")
	return err == nil && matches
}
