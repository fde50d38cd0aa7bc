package dryrun

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/commandline"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// Preview returns the changes of each name. They are compared with the result of another dry run, or with the zones if other is nil.
func (s *Session) Preview(ctx context.Context, other map[string]Zones) (*preview.Plan, error) {
	zones, err := s.Zones(ctx)
	if err != nil {
		return nil, err
	}
	p := &preview.Plan{Placeholders: s.settings.Placeholders}
	otherOwner := s.OtherOwner(zones)
	for _, warning := range s.ExternalDNS.Warnings() {
		if !strings.HasPrefix(warning, "Obsolete legacy TXT") { // a running older release still needs that record
			p.Notes = append(p.Notes, "external-dns: "+warning)
		}
	}
	var withVariables []string
	if s.settings.Manifests != nil {
		p.Assumed = s.settings.Address.String()
		for _, object := range s.settings.Manifests().WithVariables {
			withVariables = append(withVariables, object.Resource())
		}
	}

	if other != nil {
		for name, z := range zones {
			zones[name] = Zones{Before: other[name].After, After: z.After}
		}
	}
	names, err := s.Names(zones)
	if err != nil {
		return nil, err
	}
	p.Notes = slices.Concat(s.Assumptions(), []string{s.note, otherOwner, s.outsideZones(names)}, p.Notes)
	p.Notes = slices.DeleteFunc(p.Notes, func(note string) bool { return note == "" })

	for i, v := range s.Configuration().Views {
		if v.ZonesFrom != nil && len(s.ZoneCopy(i).Names()) == 0 {
			p.Notes = append(p.Notes, "view "+v.Name+" has its zones from DNSZones, and there are none: with --file, add the manifests with them")
		}
		changed, others := preview.Of(names[v.Name], zones[v.Name].Before, zones[v.Name].After, withVariables)
		for j := range changed {
			s.explainDeletion(&changed[j])
		}
		p.Views = append(p.Views, preview.View{
			Name:    v.Name,
			Zones:   s.ZoneCopy(i).Names(),
			Backend: v.Backend.Kind,
			Empty:   s.settings.EmptyZones && s.settings.Earlier == nil,
			Public:  v.Addresses.Public(),
			Names:   changed,
			Others:  others,
		})
	}
	comparesWithRealZones := !s.settings.EmptyZones && other == nil
	p.IgnoreAssumedChanges(comparesWithRealZones)

	if otherOwner == "" {
		p.Warnings = s.markUnowned(p)
	}
	p.Warnings = slices.Concat(p.Warnings, s.viewsWithoutZones(), s.keptByPolicy(p),
		s.hiddenEffects(), s.gatewayAnnotations(), s.doubtfulAssumptions())
	p.Warnings = slices.Concat(p.Warnings, s.unplanned, s.unreadGroups())
	for _, doubt := range s.Configuration().Policy().Doubts() {
		p.Warnings = append(p.Warnings, doubt.Error())
	}
	if p.Count(preview.Delete) > 0 { // the names may have moved to objects of an ignored kind
		p.Warnings = append(p.Warnings, s.ignoredKinds()...)
	} else {
		p.Notes = append(p.Notes, s.ignoredKinds()...)
	}
	p.Sort()
	return p, nil
}

// keptByPolicy returns a warning for each view with dropped names that stay published, because external-dns deletes nothing.
func (s *Session) keptByPolicy(p *preview.Plan) (warnings []string) {
	for _, v := range p.Views {
		var hosts []string
		for _, n := range v.Names {
			if n.State == view.Leaving && n.Action == preview.Keep && strings.HasPrefix(n.Decision, string(policy.Drop)) {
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
	kept := n.State == view.Leaving && s.ExternalDNS.Policy() != "sync" && !n.Action.Changes() // its other records can still change
	needsReason := n.Action == preview.Delete || kept || n.DeletionBlocked
	if !needsReason {
		return
	}

	objects := s.Watcher().Snapshot()
	var old []claim.Ref
	if s.settings.base != nil {
		for _, c := range requesters(s.settings.base.Watcher().Snapshot(), n.Host) {
			old = append(old, c.Ref)
		}
	}
	if ref, known := claim.ParseRef(n.OldObject); known && len(old) == 0 {
		old = append(old, ref)
	}

	var reasons []string
	for _, ref := range old {
		if !slices.ContainsFunc(requesters(objects, n.Host), func(c *claim.Claim) bool { return c.Ref == ref }) {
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

// whyGone returns why an object does not request a name that was published for it.
func (s *Session) whyGone(objects claim.Facts, ref claim.Ref) string {
	watched, _ := objects.Watched(ref.Kind)
	source, sources := claim.Source(ref.Kind), s.Configuration().Filters.Sources
	switch {
	case source != "" && len(sources) > 0 && !slices.Contains(sources, source):
		return "is not read without --source=" + source
	case !watched || objects.ByRef(ref) != nil:
		return "no longer requests the name"
	case s.settings.Manifests != nil && s.settings.Earlier == nil:
		return "is in no manifest"
	}
	return "was deleted"
}

// markUnowned finds the requested names that external-dns will never update, although their records may be right now. It returns a warning
// for each of their owners.
func (s *Session) markUnowned(p *preview.Plan) (warnings []string) {
	if s.Configuration().ExternalDNS.Registry != "txt" {
		return nil
	}
	var views []string
	for _, v := range p.Views {
		views = append(views, v.Name)
	}
	unowned := map[viewHost]bool{}
	for _, e := range s.ExternalDNS.Unowned() {
		name, _, _ := policy.SplitSetID(views, e.SetIdentifier)
		unowned[viewHost{name, e.DNSName}] = true
	}

	hosts := map[string][]string{} // by owner
	for _, v := range p.Views {
		for i := range v.Names {
			n := &v.Names[i]
			isUnchanged := n.Action == preview.Keep || n.Action == preview.LeaveUnowned
			if !unowned[viewHost{v.Name, n.Host}] || !isUnchanged {
				continue
			}
			hosts[n.Owner] = append(hosts[n.Owner], n.Host)
			if n.Action == preview.Keep {
				n.Action = preview.LeaveUnowned
				n.Why = "the records have the requested values, but " + s.describeOwner(n.Owner)
			}
		}
	}

	for _, owner := range slices.Sorted(maps.Keys(hosts)) {
		names := slices.Compact(slices.Sorted(slices.Values(hosts[owner])))
		warnings = append(warnings, fmt.Sprintf("external-dns (owner ID %q) will never update or delete %s with %s, such as %s. "+
			"If no other program manages them, run: %s",
			s.ExternalDNS.OwnerID(), preview.Counted(len(names), "name", "names"), s.describeOwner(owner), names[0], s.takeoverCommand(owner)))
	}
	return warnings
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

// takeoverCommand returns the command that takes over the names of an owner. For a Helm release, the command runs in the webhook's pod,
// which has the credentials of the backend.
func (s *Session) takeoverCommand(owner string) string {
	command := "spokedns takeover"
	settings := s.settings
	r := settings.Release
	switch {
	case settings.ConfiguredByRelease() && r.ExternalDNS != nil:
		command += " -n " + shell.Quote(r.Namespace)
	case settings.Invocation.Config == commandline.ChartConfig:
		command += " -n " + shell.Quote(cmp.Or(os.Getenv("POD_NAMESPACE"), settings.like.Namespace))
	default:
		if settings.Invocation.Config != "" {
			command += " --config=" + shell.Quote(settings.Invocation.Config)
		}
		if settings.like.Object != "" {
			command += " --like=" + shell.Quote(settings.like.Object) + " -n " + shell.Quote(settings.like.Namespace)
		}
	}

	if owner != "" && owner != s.ExternalDNS.OwnerID() {
		command += " --from-owner=" + shell.Quote(owner)
	}
	findsFlags := settings.like.Object != "" || settings.Invocation.Config == commandline.ChartConfig
	needsFlags := len(settings.Flags) > 0 || settings.Invocation.Config == ""
	if needsFlags && !findsFlags {
		command += ", with the flags of this plan for the backend and for external-dns"
	}
	return command
}
