package preview

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/status"
)

// Manifests often lack addresses that only a cluster assigns, such as that of a load balancer. The plan is made with a placeholder for
// each unknown address. The output has a description instead, or, for programs, an assumed address.

// IgnoreAssumedChanges removes the changes that only result from unknown addresses. realZones reports whether the old records are those of
// a DNS service.
func (p *Plan) IgnoreAssumedChanges(realZones bool) {
	kept := 0
	for _, v := range p.Views {
		for i := range v.Names {
			n := &v.Names[i]
			if n.Action != Change {
				continue
			}
			if realZones && p.keepExistingAddresses(n) {
				kept++
			}
			if slices.EqualFunc(p.described(n.Before), p.described(n.After), sameRecord) {
				n.Action = Keep
				if len(n.Denied) > 0 { // an object is not allowed to use the name
					n.Action = Refuse
				}
			}
		}
	}
	if kept > 0 {
		p.Notes = append(p.Notes, fmt.Sprintf("the manifests lack the addresses of %s: planned as if DNS has the right ones. "+
			"To see which names move to another load balancer, use --diff", Counted(kept, "existing name", "existing names")))
	}
}

// keepExistingAddresses replaces the unknown addresses of a name with those in DNS, unless the name now has another object, or the input
// shows that the addresses in DNS belong to something else. It reports whether it has replaced them.
func (p *Plan) keepExistingAddresses(n *Name) bool {
	old, planned := addressRecords(n.Before), addressRecords(n.After)
	hasOtherObject := n.OldObject != "" && n.OldObject != n.Object
	if len(old) == 0 || len(planned) == 0 || hasOtherObject {
		return false
	}
	isKnown := func(value string) bool {
		_, isPlaceholder := p.Placeholders.Lookup(value)
		return !isPlaceholder
	}
	plansKnownAddress := hasValue(planned, isKnown)
	oldAddressIsInInput := hasValue(old, p.Placeholders.Has)
	if plansKnownAddress || oldAddressIsInInput {
		return false
	}

	for i := range old {
		sameSet := slices.IndexFunc(planned, func(r status.Record) bool { return r.SetID == old[i].SetID })
		if sameSet < 0 {
			return false
		}
		old[i] = withSettingsOf(planned[sameSet], old[i])
	}
	n.After = append(slices.DeleteFunc(n.After, isAddress), old...)
	slices.SortFunc(n.After, status.Record.Compare)
	return true
}

// addressRecords returns a copy of the A, AAAA and CNAME records.
func addressRecords(records []status.Record) []status.Record {
	return slices.DeleteFunc(slices.Clone(records), func(r status.Record) bool { return !isAddress(r) })
}

func hasValue(records []status.Record, matches func(value string) bool) bool {
	return slices.ContainsFunc(records, func(r status.Record) bool { return slices.ContainsFunc(r.Values, matches) })
}

// withSettingsOf returns an existing record with the TTL and the properties of a planned one. It keeps the properties of an alias, because
// they follow from the unknown address.
func withSettingsOf(planned, existing status.Record) status.Record {
	properties := map[string]string{}
	for name, value := range existing.Properties {
		if isAliasProperty(name) {
			properties[name] = value
		}
	}
	maps.Copy(properties, planned.Properties)
	existing.TTL = planned.TTL
	existing.Properties = properties
	return existing
}

// isAliasProperty reports whether a property describes an alias in Route 53, with the name of our backend or of external-dns's provider.
func isAliasProperty(name string) bool {
	return name == backend.AttrAlias || strings.HasSuffix(name, "evaluate-target-health") || strings.HasSuffix(name, "target-hosted-zone")
}

// described returns records with descriptions instead of placeholders.
func (p *Plan) described(records []status.Record) []status.Record {
	return withValues(records, func(values []string) []string {
		values = slices.Clone(values)
		for i, value := range values {
			if unknown, isPlaceholder := p.Placeholders.Lookup(value); isPlaceholder {
				values[i] = unknown.Description
			}
		}
		return values
	})
}

func withValues(records []status.Record, replace func([]string) []string) []status.Record {
	records = slices.Clone(records)
	for i := range records {
		records[i].Values = replace(records[i].Values)
	}
	return records
}

// withoutPlaceholders returns a copy of the plan for output. It replaces placeholders with the assumed addresses if forPrograms is set,
// and otherwise with their descriptions.
func (p *Plan) withoutPlaceholders(forPrograms bool) *Plan {
	replace := p.described
	if forPrograms {
		replace = func(records []status.Record) []status.Record { return withValues(records, p.Placeholders.Assumed) }
	}
	out := *p
	out.Views = slices.Clone(p.Views)
	out.Warnings = p.warnings()
	for i := range out.Views {
		v := &out.Views[i]
		v.Names = slices.Clone(v.Names)
		for j := range v.Names {
			p.replacePlaceholders(&v.Names[j], replace)
		}
	}
	return &out
}

// replacePlaceholders lists the unknown addresses of a name in n.Unknown, and replaces their placeholders in its records and its reason.
func (p *Plan) replacePlaceholders(n *Name, replace func([]status.Record) []status.Record) {
	for _, r := range n.After {
		for _, value := range r.Values {
			if unknown, isPlaceholder := p.Placeholders.Lookup(value); isPlaceholder {
				n.Unknown = append(n.Unknown, unknown.Description)
			}
		}
	}
	if p.isDroppedForUnknownAddress(n) {
		n.Why += ", if it is like the assumed " + p.Assumed
	}
	n.Before = replace(n.Before)
	n.After = replace(n.After)
	n.Why = p.Placeholders.Describe(n.Why)
	n.Parts = slices.Clone(n.Parts) // the records of each cluster that shares the name
	for k := range n.Parts {
		n.Parts[k].Records = replace(n.Parts[k].Records)
	}
}

// isDroppedForUnknownAddress reports whether a name is not published because of an unknown address.
func (p *Plan) isDroppedForUnknownAddress(n *Name) bool {
	if n.State != status.Dropped {
		return false
	}
	reasonHasPlaceholder := p.Placeholders.Describe(n.Why) != n.Why
	return reasonHasPlaceholder
}
