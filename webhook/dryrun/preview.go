package dryrun

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view/apex"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// Preview returns the changes of each name. They are compared with the result of another dry run, or with the zones if baseline is nil.
func (s *Session) Preview(ctx context.Context, baseline map[string]Zones) (*preview.Plan, error) {
	zones, err := s.Zones(ctx)
	if err != nil {
		return nil, err
	}
	wrongOwnerHint := s.OtherOwner(zones) // "" unless the simulated external-dns seems to have the wrong owner ID
	externalDNSNotes := s.externalDNSNotes()
	if baseline != nil {
		for name, z := range zones {
			zones[name] = Zones{Before: baseline[name].After, After: z.After}
		}
	}
	names, err := s.Names(zones)
	if err != nil {
		return nil, err
	}

	s.removeAssumedWarnings(names)

	p := &preview.Plan{Placeholders: s.settings.Placeholders}
	if s.settings.Manifests != nil {
		p.Assumed = s.settings.Address.String()
	}
	p.Notes = slices.Concat(s.Assumptions(), []string{s.note, wrongOwnerHint, s.outsideZones(names)}, externalDNSNotes)
	p.Notes = slices.DeleteFunc(p.Notes, func(note string) bool { return note == "" })
	s.addViews(p, names, zones)
	comparesWithRealZones := !s.settings.EmptyZones && baseline == nil
	p.IgnoreAssumedChanges(comparesWithRealZones)

	if wrongOwnerHint == "" { // with the wrong owner ID, every name would be unowned
		p.Warnings = s.unownedWarnings(s.markUnowned(p), p.Views, zones)
	}
	s.addWarnings(p)
	s.addFindings(p)
	p.Sort()
	for i := range p.Views {
		p.Notes = append(p.Notes, p.PublishedDespiteDrop(&p.Views[i])...)
	}
	return p, nil
}

// externalDNSNotes returns the warnings of external-dns as notes.
func (s *Session) externalDNSNotes() (notes []string) {
	for _, warning := range s.ExternalDNS.Warnings() {
		if !strings.HasPrefix(warning, "Obsolete legacy TXT") { // a running older release still needs that record
			notes = append(notes, "external-dns: "+warning)
		}
	}
	return notes
}

// objectsWithVariables returns the objects of the manifests that have unfilled variables.
func (s *Session) objectsWithVariables() (objects []string) {
	if s.settings.Manifests == nil {
		return nil
	}
	for _, object := range s.settings.Manifests().WithVariables {
		objects = append(objects, object.Resource())
	}
	return objects
}

// addViews adds each view to a plan, with the changes of its names. Both maps are by view.
func (s *Session) addViews(p *preview.Plan, names map[string][]status.Name, zones map[string]Zones) {
	withVariables := s.objectsWithVariables()
	format := ownership.New(s.Configuration().ExternalDNS).Format()
	for i, v := range s.Configuration().Views {
		if v.ZonesFrom != nil && len(s.ZoneCopy(i).Names()) == 0 {
			p.Notes = append(p.Notes, "view "+v.Name+" has its zones from DNSZones, and there are none: with --file, add the manifests with them")
		}
		changed, unrequestedCount := preview.Of(names[v.Name], zones[v.Name].Before, zones[v.Name].After, format, withVariables)
		for j := range changed {
			s.explainDeletion(&changed[j])
		}
		p.Views = append(p.Views, preview.View{
			Name:    v.Name,
			Zones:   s.ZoneCopy(i).Names(),
			Backend: v.Backend.Kind,
			Service: v.Backend.Title(),
			Empty:   s.settings.EmptyZones && s.settings.Earlier == nil,
			Public:  v.IsForPublicClients(),
			Names:   changed,
			Others:  unrequestedCount,
		})
	}
}

// addWarnings adds the warnings about the configuration, and about what the plan cannot show.
func (s *Session) addWarnings(p *preview.Plan) {
	p.Warnings = slices.Concat(p.Warnings, s.missingZones(), s.keptByPolicy(p),
		s.hiddenEffects(), s.gatewayAnnotations(), s.doubtfulAssumptions())
	p.Warnings = slices.Concat(p.Warnings, s.unplanned, s.unreadGroups(), s.takeovers(p))
	f := s.Configuration()
	asGiven := *f
	asGiven.Targets = s.given.Targets // an assumed address is a fixed one, without a check
	for _, warning := range slices.Concat(asGiven.Doubts(), f.Policy().UnusedTargets(s.Watcher().Snapshot())) {
		p.Warnings = append(p.Warnings, warning.Error())
	}
	s.WarnOfPrivateAddresses(p)
	if p.Count(preview.Delete) > 0 { // the names may have moved to objects of an ignored kind
		p.Warnings = append(p.Warnings, s.ignoredKinds()...)
	} else {
		p.Notes = append(p.Notes, s.ignoredKinds()...)
	}
}

// WarnOfPrivateAddresses adds a message about the private addresses in each view of a plan whose zones are probably public.
func (s *Session) WarnOfPrivateAddresses(p *preview.Plan) {
	f := s.Configuration()
	for _, v := range f.Views {
		i := slices.IndexFunc(p.Views, func(shown preview.View) bool { return shown.Name == v.Name })
		switch advice := f.PrivateAddressAdvice(v); {
		case i < 0:
		case advice != "":
			warnings, notes := p.PrivateAddresses(&p.Views[i], advice)
			p.Warnings, p.Notes = append(p.Warnings, warnings...), append(p.Notes, notes...)
		case p.Views[i].Empty && f.DependsOnZoneType(v):
			const unknown = "That only happens in private zones, and this plan has not asked the DNS service for their type"
			p.Notes = append(p.Notes, slices.Concat(p.PrivateAddresses(&p.Views[i], unknown))...)
		}
	}
}

// keptByPolicy returns a warning for each view with dropped names that stay published, because external-dns deletes nothing.
func (s *Session) keptByPolicy(p *preview.Plan) (warnings []string) {
	for _, v := range p.Views {
		var hosts []string
		for _, n := range v.Names {
			isNeverDeleted := n.State == status.Leaving && n.Action == preview.Keep // see explainDeletion
			isDroppedByRule := strings.HasPrefix(n.Decision, string(policy.Drop))
			if isNeverDeleted && isDroppedByRule {
				hosts = append(hosts, n.Host)
			}
		}
		if len(hosts) > 0 {
			warnings = append(warnings, fmt.Sprintf("view %s keeps %s, such as %s, because external-dns deletes nothing with --policy=%s",
				v.Name, preview.Counted(len(hosts), "dropped name", "dropped names"), hosts[0], s.ExternalDNS.Policy()))
		}
	}
	return warnings
}

// explainDeletion names the objects that no longer request a name. If the --policy of external-dns forbids deletions, the name is shown as
// kept, not as waiting for its deletion.
func (s *Session) explainDeletion(n *preview.Name) {
	isDeletionForbidden := n.State == status.Leaving && s.ExternalDNS.Policy() != "sync"
	kept := isDeletionForbidden && !n.Action.Changes() // if other records of the name change, the plan shows that instead
	needsReason := n.Action == preview.Delete || kept || n.DeletionBlocked
	if !needsReason {
		return
	}

	objects := s.Watcher().Snapshot()
	var reasons []string
	for _, ref := range s.formerRequesters(n) {
		c := objects.ByRef(ref)
		isExplained := c != nil && s.Examiner().Why(c, n.Host, finding.Unreported).IsCause()
		if !isExplained && !slices.Contains(finding.Requesters(objects, n.Host), c) {
			reasons = append(reasons, manifest.RefOf(ref).String()+" "+s.whyGone(objects, ref))
		}
	}
	if len(reasons) > 0 {
		n.Why = strings.Join(reasons, "; ")
		if n.DeletionBlocked {
			n.Why += deletion.BlockedAdvice
		}
	}
	if kept {
		n.Action = preview.Keep
		n.Notable = len(reasons) > 0
		n.Why += ", but external-dns deletes no records with --policy=" + s.ExternalDNS.Policy()
	}
}

// formerRequesters returns the objects that requested a name before the planned change, or else the object in its ownership record.
func (s *Session) formerRequesters(n *preview.Name) (refs []claim.Ref) {
	if base := s.settings.base; base != nil {
		for _, c := range finding.Requesters(base.Watcher().Snapshot(), n.Host) {
			refs = append(refs, c.Ref)
		}
	}
	if ref, known := claim.ParseRef(n.OldObject); known && len(refs) == 0 {
		return []claim.Ref{ref}
	}
	return refs
}

// whyGone returns why an object does not request a name that was published for it.
func (s *Session) whyGone(objects claim.Facts, ref claim.Ref) string {
	watched, _ := objects.Watched(ref.Kind)
	source, sources := claim.Source(ref.Kind), s.Configuration().Filters.Sources
	switch {
	case source != "" && len(sources) > 0 && !slices.Contains(sources, source):
		return "is not read without --source=" + source
	case !watched || objects.ByRef(ref) != nil:
		return "no longer requests the name"
	case s.settings.Manifests != nil && s.settings.Earlier == nil: // without an earlier dry run, it is unknown whether the object existed
		return "is in no manifest"
	}
	return "was deleted"
}

// markUnowned marks the requested names that external-dns will never update, although their records may be right now. It returns them by
// their owner ID.
func (s *Session) markUnowned(p *preview.Plan) map[string][]string {
	if s.Configuration().ExternalDNS.Registry != "txt" {
		return nil
	}
	var views []string
	for _, v := range p.Views {
		views = append(views, v.Name)
	}
	owners := map[viewHost]string{} // of the records that external-dns does not own; another record of the name can be its own
	for _, e := range s.Unowned() {
		viewName, _, _ := policy.SplitSetID(views, e.SetIdentifier)
		name := viewHost{viewName, e.DNSName}
		owners[name] = max(owners[name], s.ownerOf(e))
	}

	hosts := map[string][]string{} // by owner
	for _, v := range p.Views {
		for i := range v.Names {
			n := &v.Names[i]
			isUnchanged := n.Action == preview.Keep || n.Action == preview.LeaveUnowned
			owner, isUnowned := owners[viewHost{v.Name, n.Host}]
			if !isUnowned || !isUnchanged {
				continue
			}
			hosts[owner] = append(hosts[owner], n.Host)
			if n.Action == preview.Keep {
				n.Action = preview.LeaveUnowned
				n.Why = "the records have the requested values, but " + s.describeOwner(owner)
			}
		}
	}
	return hosts
}

// unownedWarnings returns a warning for each owner, with the command that takes over its hosts.
func (s *Session) unownedWarnings(hostsByOwner map[string][]string, views []preview.View, zones map[string]Zones) (warnings []string) {
	registry := ownership.New(s.Configuration().ExternalDNS)
	cannotOwn := func(host string) bool {
		return slices.ContainsFunc(views, func(v preview.View) bool {
			return slices.Contains(v.Zones, host) && apex.CannotOwn(registry, host, v.Zones)
		})
	}
	for _, owner := range slices.Sorted(maps.Keys(hostsByOwner)) {
		names := slices.Compact(slices.Sorted(slices.Values(hostsByOwner[owner])))
		condition, command := "If no other program manages them, ", s.takeoverCommand(owner)
		if owner != "" && owner != s.ExternalDNS.OwnerID() && isRunning(owner, registry, views, zones) {
			condition = "That owner has a current heartbeat, so remove these names from one of the two clusters. " +
				"If this one replaces it, stop its webhook, and "
			command = s.takeoverCommand(owner, "--stopped")
		}
		if slices.ContainsFunc(names, cannotOwn) {
			condition += apex.PrefixAdvice + ", which the apex needs, and "
		}
		warnings = append(warnings, fmt.Sprintf("external-dns (owner ID %q) will never update or delete %s with %s, such as %s. %srun: %s",
			s.ExternalDNS.OwnerID(), preview.Counted(len(names), "name", "names"), s.describeOwner(owner), names[0], condition, command))
	}
	return warnings
}

// isRunning reports whether an owner has a current heartbeat in any zone, because of which takeover would refuse its names.
func isRunning(owner string, registry ownership.Registry, views []preview.View, zones map[string]Zones) bool {
	for _, v := range views {
		for _, zone := range v.Zones {
			var texts []backend.RRset
			for _, r := range zones[v.Name].Before {
				if r.Type == "TXT" && backend.InZone(r.Name, zone) {
					texts = append(texts, r)
				}
			}
			if share.ReadZone(zone, texts, registry, nil).Installations()[owner].PresenceAt(time.Now()) == share.Running {
				return true
			}
		}
	}
	return false
}

func (s *Session) describeOwner(owner string) string {
	switch owner {
	case "":
		return "no ownership record"
	case s.ExternalDNS.OwnerID():
		return "an ownership record of another --txt-prefix"
	}
	return fmt.Sprintf("the owner ID %q", owner)
}

// takeoverCommand returns the command that takes over the names of an owner.
func (s *Session) takeoverCommand(owner string, flags ...string) string {
	command := "spokedns takeover" + s.settings.installationFlags()
	if owner != "" && owner != s.ExternalDNS.OwnerID() {
		command += " --from-owner=" + shell.Quote(owner)
	}
	command = strings.Join(append([]string{command}, flags...), " ")
	if s.settings.mustRepeatFlags() {
		command += ", with the flags of this plan for the backend and for external-dns"
	}
	return command
}

// installationFlags returns the flags with which takeover selects the planned installation, each after a space. For a Helm release, that
// is only the namespace: the command then runs in the webhook's pod, which has the credentials of the backend.
func (s *Settings) installationFlags() (flags string) {
	if s.ConfiguredByRelease() && s.Release.ExternalDNS != nil {
		return " -n " + shell.Quote(s.Release.Namespace)
	}
	if s.runsInPod() {
		return " -n " + shell.Quote(cmp.Or(os.Getenv("POD_NAMESPACE"), s.like.Namespace))
	}
	if s.Invocation.Config != "" {
		flags += " --config=" + shell.Quote(s.Invocation.Config)
	}
	if s.like.Object != "" {
		flags += " --like=" + shell.Quote(s.like.Object) + " -n " + shell.Quote(s.like.Namespace)
	}
	return flags
}

// mustRepeatFlags reports whether the plan has flags that takeover needs, and cannot read from --like or from the pod.
func (s *Settings) mustRepeatFlags() bool {
	if s.like.Object != "" || s.runsInPod() {
		return false
	}
	hasExternalDNSFlags := len(s.Flags) > 0
	isConfiguredByFlags := s.Invocation.Config == ""
	return hasExternalDNSFlags || isConfiguredByFlags
}

func (s *Settings) runsInPod() bool { return s.Invocation.Config == commandline.ChartConfig }
