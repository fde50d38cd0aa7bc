package demo

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/status"
)

// Add appends the rows of a host name: one for each type of record that objects request for it, or that exists. The answers in the rows
// have their reasons, but no values yet. names has the state of the host in each view, and stopped has the messages about blocked
// deletions.
func (t *Table) Add(host string, claims []*claim.Claim, names []status.Name, stopped []string) {
	var requesters []*claim.Claim
	var objects []string
	for _, c := range claims {
		if c.Names(host) { // other objects only cover the host with a wildcard
			requesters = append(requesters, c)
			objects = append(objects, describe(c, host))
		}
	}
	targets := requestedTargets(requesters, host)
	addExistingTypes(targets, names)
	if len(targets) == 0 && len(objects) > 0 {
		targets["A"] = nil // objects without an address get a row, too
	}

	for _, typ := range slices.Sorted(maps.Keys(targets)) {
		row := Row{
			Host: host, Type: typ, Objects: strings.Join(slices.Compact(objects), ", "),
			Targets: slices.Compact(slices.Sorted(slices.Values(targets[typ]))),
		}
		for _, v := range t.Views {
			row.Answers = append(row.Answers, explain(v, names, stopped))
		}
		t.Rows = append(t.Rows, row)
	}
}

// requestedTargets returns the values that objects request for a host, by record type.
func requestedTargets(claims []*claim.Claim, host string) map[string][]string {
	targets := map[string][]string{}
	for _, c := range claims {
		for _, target := range c.TargetsOf(host) {
			targets[typeOf(target)] = append(targets[typeOf(target)], target)
		}
		// Others contains the remaining records of the host, each as "TYPE value".
		for _, other := range c.Others[host] {
			typ, value, _ := strings.Cut(other, " ")
			targets[typ] = append(targets[typ], value)
		}
	}
	return targets
}

// addExistingTypes adds an entry without targets for each type of record that exists, but that no object requests.
func addExistingTypes(targets map[string][]string, names []status.Name) {
	for _, n := range names {
		for _, r := range n.Records {
			typ := strings.Replace(r.Type, "CNAME", "A", 1) // both share a row
			if _, hasRow := targets[typ]; !hasRow {
				targets[typ] = nil
			}
		}
	}
}

// describe returns the kind of an object, with its ingress class or its Gateways, such as "httproute network/external".
func describe(c *claim.Claim, host string) string {
	words := []string{c.Kind, c.IngressClass}
	for _, g := range c.GatewaysOf(host) {
		words = append(words, g.Namespace+"/"+g.Name)
	}
	words = slices.DeleteFunc(slices.Compact(words), func(s string) bool { return s == "" })
	return strings.Join(words, " ")
}

// typeOf returns the type of the row that shows a target. A host name is shown in the row of type A.
func typeOf(target string) string {
	if address, err := netip.ParseAddr(target); err == nil && address.Is6() {
		return "AAAA"
	}
	return "A"
}

// explain returns an answer of a view with its reason, but without values.
func explain(viewName string, names []status.Name, blockedDeletions []string) Answer {
	i := slices.IndexFunc(names, func(n status.Name) bool { return n.View == viewName })
	if i < 0 {
		return Answer{Rule: "in no zone", Why: "in none of its zones"}
	}
	n := names[i]
	switch {
	case n.Decision == preview.Excluded:
		return Answer{Rule: n.Decision, Why: n.Decision + ": " + n.Why}
	case n.State == status.Published || n.State == status.Dropped:
		// The short form is the action with which the decision begins, before " by " or a comma.
		short, _, _ := strings.Cut(n.Decision, " by ")
		short, _, _ = strings.Cut(short, ",") // as in "keep, no rule matches"
		if ignoredSettings := n.Doubts; len(ignoredSettings) > 0 {
			return Answer{Rule: short, Why: "ignored: " + strings.Join(ignoredSettings, "; "), Ignored: true}
		}
		return Answer{Rule: short, Why: n.Decision}
	case slices.Contains(blockedDeletions, n.Why):
		return Answer{Rule: "kept", Why: "because too many would be deleted at once"}
	default:
		state := n.State.Text()
		return Answer{Rule: state, Why: state + ": " + strings.TrimPrefix(n.Why, state+": ")}
	}
}
