package diagnosis

import (
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// DoubtFix is the advice for a valid setting that is probably a mistake. The message has the details.
const DoubtFix = "correct that setting, unless it is intended"

// RestoreRoles is the advice for a missing permission.
const RestoreRoles = "An upgrade of the release restores its roles and their bindings"

// checkSettings reports the settings that are valid, and probably mistakes.
func (s *State) checkSettings() []Result {
	var l lines
	for _, doubt := range s.Config.Doubts() {
		l.add(Warning, "rules", doubt.Error(), DoubtFix)
	}
	if doubt := ownership.DoubtfulID(ownership.New(s.Config.ExternalDNS).Owner()); doubt != "" && !s.has(problem.OwnerIDDoubtful) {
		l.add(Warning, "owners", doubt, "")
	}
	if s.Cluster == nil {
		l.add(Skipped, "objects", "no cluster is configured, so permissions and targets are not checked", "")
		return l.all
	}

	s.checkPermissions(&l)
	s.checkNewNames(&l)
	for _, name := range slices.Sorted(maps.Keys(s.Cluster.Addresses)) {
		if addresses := s.Cluster.Addresses[name]; len(addresses) > 0 {
			l.add(Passed, "target", name+" has "+strings.Join(addresses, ", "), "")
		} else {
			l.add(Failed, "target", name+": it has no address", "check that its ipcontroller detects one of this family (docs/wan-ip.md)")
		}
	}
	if s.NotReady != "" { // the following needs all objects
		return l.all
	}
	rules := s.Config.Policy()
	for _, unused := range rules.UnusedTargets(s.Facts) {
		l.add(Warning, "target", unused.Error(), DoubtFix)
	}
	dangling := s.DanglingEdits()
	for _, edit := range dangling {
		if !s.mentions(edit.Problem()) { // it only becomes a problem with a synchronization
			l.add(Failed, "rules", edit.Effect(), edit.Remedy())
		}
	}
	for _, value := range rules.Misspelled(s.Facts) {
		isReported := func(edit ruleedit.Dangling) bool {
			return edit.Rule.Path == value.Rule.Path && edit.Condition == value.Condition
		}
		if !slices.ContainsFunc(dangling, isReported) {
			l.add(Warning, "rules", value.Problem(), "correct the rule or the objects, unless the value is meant for objects that do not exist yet")
		}
	}
	return l.all
}

// checkNewNames says whether new names wait for external-dns.
func (s *State) checkNewNames(l *lines) {
	const check, wait = "new names", "they wait for a synchronization of external-dns"
	var slow []string
	for _, v := range s.Views.All {
		if v.HasAdjuster() {
			slow = append(slow, v.Name)
		}
	}
	switch {
	case s.RunsOnCopies || s.has(problem.NameOmitted):
	case s.WhyNamesWait != "":
		l.add(Skipped, check, wait+", because "+s.WhyNamesWait, "")
	case slow != nil:
		l.add(Skipped, check, wait+" if they belong into a view with another provider: "+strings.Join(slow, ", "), "")
	default:
		l.add(Passed, check, "most are published at once, without waiting for external-dns", "")
	}
}

// mentions reports whether a problem has a text, which both have from the same source.
func (s *State) mentions(text string) bool {
	return slices.ContainsFunc(s.Health.Problems, func(p problem.Problem) bool { return strings.Contains(p.Message, text) })
}

// checkPermissions also reports the kinds whose changes nobody has missed yet.
func (s *State) checkPermissions(l *lines) {
	var read []string
	for _, r := range s.Cluster.Resources {
		switch {
		case r.State == watch.Synced:
			name, _, _ := strings.Cut(r.Resource, ".")
			read = append(read, name)
		case r.State == watch.Forbidden && !s.mentions(r.Reason):
			l.add(Failed, "objects", r.Reason,
				"allow the webhook to get, list and watch "+r.Resource+", or limit kubernetes.kinds. "+RestoreRoles)
		}
	}
	if len(read) > 0 {
		l.add(Passed, "objects", "the webhook can read "+strings.Join(slices.Compact(read), ", "), "")
	}
	switch err := s.Cluster.LeaseError; {
	case err == nil || s.has(problem.ObjectsUnreadable):
	case s.RunsOnCopies:
		l.add(Skipped, "rules", "the rules are not compared with earlier ones, because the webhook's Lease cannot be read: "+err.Error(), "")
	default:
		l.add(Failed, "objects", err.Error(), "allow the webhook to get and update its Lease. "+RestoreRoles)
	}
}
