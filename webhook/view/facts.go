package view

import (
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// factSource builds the policy.Facts for all who apply the rules, so that an explanation and a synchronization have the same facts.
type factSource struct {
	config    *Config // its functions read the cluster and the addresses of the targets
	views     *zones.Views
	edits     *editMonitor
	confirmed *confirmations
	tenures   *tenures
	restore   *restore
	deletions *deletion.Tracker
}

// objects returns the objects that request names now, or nil if the webhook does not watch objects.
func (f *factSource) objects() claim.Facts {
	if f.config.Claims == nil {
		return nil
	}
	return f.config.Claims.Snapshot()
}

// hasUnreadObjects reports whether the webhook watches objects, and has not read them yet.
func (f *factSource) hasUnreadObjects() bool {
	return f.config.Claims != nil && f.config.Claims.Synced() != nil
}

// interruption returns why the objects may lack their latest changes, or "".
func (f *factSource) interruption() string {
	if f.config.Interrupted == nil {
		return ""
	}
	return f.config.Interrupted()
}

// targets returns the state of the targets, or nil.
func (f *factSource) targets() *tree.Tree {
	if f.config.Targets == nil {
		return nil
	}
	return f.config.Targets()
}

// of returns what the rules need to know about the objects and the zones. snapshot is nil before the zones are first listed.
func (f *factSource) of(claims claim.Facts, snapshot *zones.Snapshot) policy.Facts {
	facts := f.withoutZones(claims)
	if snapshot != nil {
		f.addZones(&facts, snapshot)
	}
	return facts
}

func (f *factSource) withoutZones(claims claim.Facts) policy.Facts {
	c := f.config
	facts := policy.Facts{
		Claims: claims, Targets: f.targets(), Ready: c.Ready, NamespaceLabels: c.NamespaceLabels,
		ConfirmedEdit: f.confirmed.hasEdit, Local: f.views.IsLocal, Interrupted: f.interruption(),
		Owners: f.tenures.get(), Now: time.Now(), DeleteAfter: c.DeleteAfter, AssumesAges: c.AssumesAges,
	}
	if c.AwaitsRestore && c.DeleteAfter > 0 {
		facts.RestoreEnds = f.restore.endsAfter(facts.Now)
	}
	if c.LastDefaultClass != nil {
		facts.LastDefaultClass = c.LastDefaultClass()
	}
	if c.ReadyUnknown != nil {
		facts.ReadyUnknown = c.ReadyUnknown()
	}
	if c.IngressClasses != nil {
		facts.IngressClasses = c.IngressClasses()
	}
	facts.Dangling = f.edits.find(facts)
	return facts
}

func (f *factSource) addZones(facts *policy.Facts, snapshot *zones.Snapshot) {
	zoneOf := func(view, name string) string {
		zone, _ := snapshot.Zoning.ZoneOf(f.views.ByName[view], name)
		return zone
	}
	facts.Published = f.keepable(snapshot)
	facts.Encrypted = snapshot.HasEncryptedOwner
	facts.Reverted = f.deletions.Reverted(zoneOf, f.edits.rules.Fingerprint(), f.edits.rules.NamesFingerprint())
	facts.Covers = func(view, name string) bool { return zoneOf(view, name) != "" }
	facts.IsApex = func(name string) bool { return isApex(f.views, snapshot.Zoning, name) }
	facts.IsPublic = func(view, name string) bool {
		return backend.IsPublic(f.views.ByName[view].Backend, zoneOf(view, name))
	}
	facts.RecordObject = func(view, name, typ, setID string) (string, bool) {
		owner := snapshot.OwnerOf(f.views.ByName[view], backend.Key{Name: name, Type: typ, SetID: setID})
		return owner.Object(), owner.ID != ""
	}
	facts.IsOfOtherCluster = func(view, name, typ, setID string) bool {
		return snapshot.OwnerOf(f.views.ByName[view], backend.Key{Name: name, Type: typ, SetID: setID}).State == zones.Other
	}
	if snapshot.Zoning.HasUnused() {
		facts.Unreadable = func(view, name string) bool {
			_, inUse := snapshot.Zoning.ZoneOf(f.views.ByName[view], name)
			return !inUse
		}
	}
}

// isApex reports whether a name is a zone of any view.
func isApex(views *zones.Views, zoning *zones.Zoning, name string) bool {
	return slices.ContainsFunc(views.All, func(v *zones.View) bool {
		zone, _ := zoning.ZoneOf(v, name)
		return zone == name
	})
}

// keepable returns a function that returns the existing records of a name that may be added to the response to an Adjust.
//
// This usually includes records without an ownership record, because external-dns may own them by settings that the webhook does not know.
// There are two exceptions:
//   - external-dns has received an older listing. It would create such a record, and become its owner.
//   - Another record of the name has an ownership record, and could be displaced.
func (f *factSource) keepable(snapshot *zones.Snapshot) func(view, name string) []*endpoint.Endpoint {
	if !f.config.Registry.UsesTXTRecords() {
		return snapshot.Published
	}
	isKnownToExternalDNS := snapshot.IsKnownToExternalDNS.Load() // read once, so that all names of an Adjust get the same answer
	return func(view, name string) []*endpoint.Endpoint {
		hasOwner := func(e *endpoint.Endpoint) bool { return snapshot.OwnerOfEndpoint(e).State != zones.NoOwner }
		all := snapshot.Published(view, name)
		mayDisplaceOwned := func() bool { return len(all) > 1 && slices.ContainsFunc(all, hasOwner) }
		if isKnownToExternalDNS && !mayDisplaceOwned() {
			return all
		}
		return slices.DeleteFunc(all, func(e *endpoint.Endpoint) bool { return !hasOwner(e) })
	}
}
