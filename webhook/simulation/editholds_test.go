package simulation

import (
	"reflect"
	"slices"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// mayBeHeldAfterEdit reports whether a reload, or a new address of a target, has replaced a rule that may select a name by one that
// publishes nothing. docs/incidents.md says that these names keep their records, even paused ones. TestEditsKeepAllProperties checks that.
func (r *run) mayBeHeldAfterEdit(at name) bool {
	now := r.moments[r.now]
	i := slices.IndexFunc(now.config.Views, func(v viewSettings) bool { return v.Server == at.server })
	if i < 0 || len(now.requesting(at.host)) == 0 && !now.lists(at.host) {
		return false
	}
	current := now.config.Views[i]
	rules := r.publishingRules(now, current)
	for _, m := range r.momentsSoFar() {
		for _, former := range m.config.Views {
			if former.Name != current.Name && former.Server != current.Server {
				continue
			}
			formerRules := r.publishingRules(m, former)
			isGone := func(rule publishingRule) bool { return !slices.ContainsFunc(rules, rule.equals) }
			replacesInVain := func(rule publishingRule) bool {
				isReplaced := func(old publishingRule) bool { return isGone(old) && rule.mayReplace(old) && !m.skips(old, at, now) }
				isReached := now.ruleOfOnlyObject(at) == 0 || now.ruleOfOnlyObject(at) >= rule.number
				return isReached && !slices.ContainsFunc(formerRules, rule.equals) && !r.publishesBy(now, at.server, rule) &&
					slices.ContainsFunc(formerRules, isReplaced)
			}
			if slices.ContainsFunc(rules, replacesInVain) {
				return true
			}
		}
	}
	return false
}

// ruleOfOnlyObject returns the number of the rule that a new webhook applies to the only object of a name, or 0.
func (m moment) ruleOfOnlyObject(at name) int {
	if len(m.requesting(at.host)) != 1 || m.lists(at.host) {
		return 0
	}
	return m.actual.states[at].Rule
}

// skips reports whether the moment shows that one of its rules does not select the object that a name has now.
func (m moment) skips(rule publishingRule, at name, now moment) bool {
	hasSameObject := reflect.DeepEqual(m.requesting(at.host), now.requesting(at.host)) && len(m.faults)+len(now.faults) == 0
	return hasSameObject && m.ruleOfOnlyObject(at) > rule.number
}

// publishingRule is a rule that keeps or rewrites addresses, at one moment.
type publishingRule struct {
	number    int // in its view, from 1
	match     policy.Match
	target    tree.Target
	addresses []string // of the target's Service, Gateway or site
	isLimited bool     // its view or its NAT does not publish every address
}

func (rule publishingRule) equals(other publishingRule) bool {
	other.number, other.isLimited = rule.number, rule.isLimited
	return reflect.DeepEqual(rule, other)
}

// mayReplace reports whether a rule can publish nothing because it differs from an old one.
func (rule publishingRule) mayReplace(old publishingRule) bool {
	return rule.isLimited || !reflect.DeepEqual(rule.match, old.match) && !reflect.DeepEqual(rule.match, policy.Match{})
}

func (r *run) publishingRules(m moment, v viewSettings) (all []publishingRule) {
	for i, rule := range r.view(v).Rules {
		target := m.config.Targets[rule.Target]
		var source string
		if _, followed := target.Follows(); followed != nil {
			source = followed.Name
		} else if target.WANIP != nil {
			source = target.WANIP.Name
		}
		if rule.Action != policy.Drop {
			all = append(all, publishingRule{i + 1, rule.Match, target, m.addresses[source], v.Addresses != nil || target.NAT != nil})
		}
	}
	return all
}

// publishesBy reports whether a new webhook gives any name of a server an address by a rule. As docs/reference/rules.md says, the addresses
// of nodes and pods do not show that a rule can publish names.
func (r *run) publishesBy(m moment, server int, rule publishingRule) bool {
	for at, state := range m.actual.states {
		isEvident := !rule.isLimited || !slices.ContainsFunc(m.requesting(at.host), r.hasUnknownAddresses)
		if at.server == server && state.Rule == rule.number && m.actual.records[at].hasAddress() && isEvident {
			return true
		}
	}
	return false
}
