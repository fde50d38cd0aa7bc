package page

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
)

const cachedReason = "the records are from the cache, and may have changed since: "

// Missing returns the reasons why DNS does not answer the name as the rules specify, for each view. It returns nil if all views answer
// correctly. Views from which a rule excludes the name are ignored, unless the name is excluded from all views.
func (e Explanation) Missing() []string {
	if e.Standby != "" {
		return []string{e.Standby}
	}
	if e.Outdated != "" {
		return []string{e.Outdated}
	}
	var missing []string
	if e.Unread != "" {
		missing = []string{"the Kubernetes objects cannot be read: " + e.Unread}
	}
	if e.Cached != "" {
		missing = append(missing, cachedReason+e.Cached)
	}
	for _, n := range e.Views {
		switch n.State {
		case status.Published:
			for _, a := range n.Answers {
				if why := mismatch(n.Records, a); why != "" {
					missing = append(missing, "view "+n.View+": "+a.Server+" "+why)
				}
			}
		case status.Dropped: // only missing if all views drop the name, which Excluded reports below
		default:
			missing = append(missing, reason(n))
		}
	}
	return append(missing, e.Excluded()...)
}

// Denied returns the reasons why an object is not allowed to use the name. The name may be published for another object.
func (e Explanation) Denied(object claim.Ref) (reasons []string) {
	for _, n := range e.Views {
		for _, denial := range n.Denied {
			if denial.Object == object {
				reasons = append(reasons, "view "+n.View+": not allowed: "+denial.Why)
			}
		}
	}
	return reasons
}

// Excluded returns the reasons if the rules exclude the name from all views, which is permanent.
func (e Explanation) Excluded() (reasons []string) {
	mayBeOutdated := e.Standby+e.Unread+e.Outdated != ""
	if mayBeOutdated {
		return nil
	}
	for _, n := range e.Views {
		if n.State != status.Dropped {
			return nil
		}
		reasons = append(reasons, reason(n))
	}
	return reasons
}

// reason returns why a view does not publish a name.
func reason(n status.Name) string {
	inView := "view " + n.View + ": "
	byRule, isDropDecision := strings.CutPrefix(n.Decision, string(policy.Drop))
	state := n.State.Text()
	switch {
	case n.State == status.Dropped && isDropDecision: // "drop by rule 1" becomes "excluded by rule 1"
		return inView + "excluded" + byRule
	case n.Why == "":
		return inView + state
	case strings.HasPrefix(n.Why, state): // the state is not repeated
		return inView + n.Why
	default:
		return inView + state + ": " + n.Why
	}
}

// mismatch describes how the response of a DNS server differs from the records of a name. It returns "" if they are equal.
func mismatch(records []status.Record, a status.Answer) string {
	switch {
	case a.Problem != "":
		return "does not answer it: " + a.Problem
	case len(a.Records) == 0:
		return "does not answer it"
	}
	for _, r := range records {
		if !hasExactValues(a, r) {
			return fmt.Sprintf("does not answer %s %s yet", r.Type, strings.Join(r.Values, " "))
		}
	}
	return ""
}

// hasExactValues reports whether a response has the values of a record, and no others of that type.
func hasExactValues(a status.Answer, want status.Record) bool {
	answered := map[string]bool{}
	for _, r := range a.Records {
		if r.Type != want.Type {
			continue
		}
		for _, value := range r.Values {
			answered[value] = true
		}
	}
	isMissing := func(value string) bool { return !answered[value] }
	return len(answered) == len(want.Values) && !slices.ContainsFunc(want.Values, isMissing)
}
