package dryrun

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/dryrun/placeholder"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/resolver"
)

// AssumeAddresses gives a placeholder to each address that the manifests lack, and adds missing IngressClasses. For a real cluster, it
// only assumes the addresses of sites. Dry runs that are compared must be passed together, each with its configuration, so that they get
// the same placeholders. The last one must be the base: the state before the planned change.
func AssumeAddresses(dryRuns []*Settings, files []*config.File) {
	set := newPlaceholders(dryRuns, files)
	classes := ingressClassesInRules(files)
	for i, s := range dryRuns {
		s.Placeholders = set
		if s.Manifests == nil {
			continue
		}
		sharesManifestsWithFirst := i > 0 && s.Manifests() == dryRuns[0].Manifests()
		if !sharesManifestsWithFirst {
			base := dryRuns[len(dryRuns)-1]
			s.Manifests().AssumeIngressClasses(classes, base.Manifests())
			s.Manifests().AssumeAddresses(func(description string) netip.Addr {
				return set.For(placeholder.Unknown{Description: description, Assumed: s.Address})
			})
		}
		s.UseManifests(s.Manifests()) // the API server must have the added objects
	}
}

// newPlaceholders returns a set that knows all addresses and address ranges in the configurations, manifests and flags.
func newPlaceholders(dryRuns []*Settings, files []*config.File) *placeholder.Set {
	var known, ranges []string
	for _, f := range files {
		for _, target := range f.Targets {
			known = append(known, target.Static...)
			ranges = append(ranges, natRanges(target, dryRuns)...)
		}
		for _, v := range f.Views {
			ranges = append(ranges, v.Addresses...)
			for _, r := range v.Rules {
				ranges = append(ranges, r.Match.TargetCIDRs...)
			}
		}
	}
	for _, s := range dryRuns {
		if s.Manifests != nil {
			known = append(known, s.Manifests().Addresses()...)
		}
		known = slices.Concat(known, externaldns.FlagValues(s.Flags, "default-targets"))
		ranges = slices.Concat(ranges, s.targetNets())
	}
	return placeholder.New(known, ranges)
}

// natRanges returns the ranges that a target with nat tells apart. An assumed address with a mapping is a range of its own, and so gets no
// placeholder: the plan would show the translation of the placeholder.
func natRanges(target tree.Target, dryRuns []*Settings) (ranges []string) {
	for from, to := range target.NAT {
		ranges = append(ranges, from, to)
		source, _ := placeholder.ParseRange(from) // the dry run reports an invalid one
		for _, s := range dryRuns {
			if source.Contains(s.Address) {
				ranges = append(ranges, s.Address.String())
			}
		}
	}
	return ranges
}

func ingressClassesInRules(files []*config.File) (classes []string) {
	for _, f := range files {
		for _, v := range f.Views {
			for _, r := range v.Rules {
				classes = append(classes, r.Match.IngressClasses...)
			}
		}
	}
	return classes
}

// targetNets returns the ranges by which external-dns selects addresses.
func (s *Settings) targetNets() []string {
	return slices.Concat(externaldns.FlagValues(s.Flags, "target-net-filter"), externaldns.FlagValues(s.Flags, "exclude-target-net"))
}

// These addresses for documentation stand for any public ones.
const assumedIPv4, assumedIPv6 = "198.51.100.1", "2001:db8::1"

// assumeLookup is a resolver.Lookup that needs no network.
func (s *Settings) assumeLookup(_ context.Context, _ []string, host string) (resolver.Answer, error) {
	address := s.Placeholders.For(placeholder.Unknown{Description: "address of " + host, Assumed: netip.MustParseAddr(assumedIPv4)})
	return resolver.Answer{Addresses: []string{address.String()}}, nil
}

// needsAssumedPrefix reports whether a target with an assumed IPv4 address also gives another target an IPv6 prefix.
func needsAssumedPrefix(f *config.File, name string, unknown placeholder.Unknown) bool {
	return unknown.Assumed.Is4() && slices.ContainsFunc(slices.Collect(maps.Values(f.Targets)), func(t tree.Target) bool {
		return t.HostPart != nil && f.Targets.Reached(t.HostPart.Prefix)[name]
	})
}

// unknownTargets returns the targets whose addresses are in no manifest, by name.
func (s *Settings) unknownTargets(f *config.File) map[string]placeholder.Unknown {
	if s.Placeholders == nil && s.Manifests == nil {
		return nil
	}
	all := map[string]placeholder.Unknown{}
	public := netip.MustParseAddr(assumedIPv4)
	for name, target := range f.Targets {
		if kind, object := target.Follows(); object != nil && s.Manifests != nil { // the target has the addresses of a Service or Gateway
			ref := manifest.RefOf(claim.Ref{Kind: kind, Namespace: object.Namespace, Name: object.Name})
			// An object that the planned change deletes will have no address, so none is assumed.
			if !s.Manifests().Specifies(ref) && !s.deletes(ref) {
				all[name] = placeholder.Unknown{Description: "address of " + ref.String(), Assumed: allowedAddress(f, name, s.Address, public)}
			}
		}

		site := target.WANIP
		if site == nil {
			continue
		}
		ref := manifest.Ref{Kind: "ConfigMap", Namespace: cmp.Or(site.Namespace, s.namespace), Name: cmp.Or(site.Name, wanip.DefaultName)}
		if s.Manifests != nil && s.Manifests().Find(ref) != nil && s.Manifests().Find(ref).Object["data"] != nil {
			continue // the manifests have the address of the site
		}
		unknown := placeholder.Unknown{Description: "WAN address", Assumed: allowedAddress(f, name, public)}
		if slices.Equal(site.Families, []string{"ipv6"}) {
			unknown = placeholder.Unknown{Description: "IPv6 WAN address", Assumed: netip.MustParseAddr(assumedIPv6)}
		}
		if ref.Name != wanip.DefaultName {
			unknown.Description += " in ConfigMap " + ref.Name
		}
		all[name] = unknown
	}
	return all
}

// allowedAddress returns an address to assume for a target. Every view that rewrites to the target should allow the address, as it would
// allow the real address. The candidates are tried first. If no address suits all these views, it returns the first candidate.
func allowedAddress(f *config.File, target string, candidates ...netip.Addr) netip.Addr {
	rules, err := policy.New(f.Policy())
	if err != nil { // the dry run reports it
		return candidates[0]
	}
	var views []config.View
	for _, v := range f.Views {
		if slices.ContainsFunc(v.Rules, func(r policy.Rule) bool { return f.Targets.Reached(r.Target)[target] }) {
			views = append(views, v)
		}
	}
	for _, v := range views {
		for _, text := range v.Addresses {
			if r, ok := placeholder.ParseRange(text); ok {
				candidates = append(candidates, r.Addr())
			}
		}
	}

	for _, a := range candidates {
		forbidsIt := func(v config.View) bool { return len(rules.Allowed(v.Name, false, "A", []string{a.String()})) == 0 }
		if !slices.ContainsFunc(views, forbidsIt) {
			return a
		}
	}
	return candidates[0]
}

// Assumptions returns a note for the objects and for each target whose address is assumed.
func (s *Session) Assumptions() (notes []string) {
	nodes := tree.New(s.given.Targets, tree.Input{}, nil)
	for _, name := range slices.Sorted(maps.Keys(s.given.Targets)) {
		target := s.given.Targets[name]
		if target.Resolve != nil && s.settings.Manifests != nil {
			notes = append(notes, "target "+name+": host names are not looked up: planned with address "+assumedIPv4)
		}
		if target.Check != nil && !nodes.Node(name).IsAlone() {
			notes = append(notes, "target "+name+": no health checks are run: planned as if they pass, unless the webhook has stored a failure")
		}
	}
	if s.settings.Manifests == nil {
		return notes
	}
	if objects := s.settings.Manifests().WithAssumedAddress; len(objects) > 0 {
		notes = append(notes, fmt.Sprintf("%s no address yet, such as %s: planned with address %s (--address)",
			preview.Counted(len(objects), "object has", "objects have"), objects[0], s.settings.Address))
	}
	unknown := s.settings.unknownTargets(s.given)
	for _, name := range slices.Sorted(maps.Keys(unknown)) {
		notes = append(notes, fmt.Sprintf("target %s: the %s is in no manifest: planned with address %s",
			name, unknown[name].Description, unknown[name].Assumed))
		if needsAssumedPrefix(s.given, name, unknown[name]) {
			notes[len(notes)-1] += ", and with the IPv6 prefix of " + assumedIPv6
		}
	}
	return notes
}

// doubtfulAssumptions returns a warning for each assumption by which a rule or a filter may decide.
func (s *Session) doubtfulAssumptions() (warnings []string) {
	if s.settings.Manifests == nil {
		return nil
	}
	objects := s.settings.Manifests()
	f := s.Configuration()
	byAddress := len(s.settings.targetNets()) > 0 || slices.ContainsFunc(f.Views, selectsByAddress)
	byGateway := f.Filters.GatewayLabelFilter != "" || slices.ContainsFunc(f.Views, selectsByGateway)

	if byAddress && len(objects.WithAssumedAddress) > 0 {
		warnings = append(warnings, fmt.Sprintf("rules or filters select by address, so the result for objects such as %s is only right if "+
			"they get one like %s (--address)", objects.WithAssumedAddress[0], s.settings.Address))
	}
	if byGateway {
		for _, ref := range objects.AssumedGateways {
			warnings = append(warnings, fmt.Sprintf("rules or filters select Gateways by class or label, so the result for the routes of %s "+
				"may be wrong: add its manifest with --file", ref))
		}
	}
	return warnings
}

func selectsByAddress(v config.View) bool {
	isRange := func(text string) bool { return strings.ContainsAny(text, ".:") } // unlike "public" and "private"
	matchesRange := func(r policy.Rule) bool { return len(r.Match.TargetCIDRs) > 0 }
	return slices.ContainsFunc(v.Addresses, isRange) || slices.ContainsFunc(v.Rules, matchesRange)
}

func selectsByGateway(v config.View) bool {
	return slices.ContainsFunc(v.Rules, func(r policy.Rule) bool {
		return len(r.Match.GatewayClasses) > 0 || r.Match.GatewayLabelFilter != ""
	})
}
