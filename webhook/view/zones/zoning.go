package zones

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/dnsname"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

const (
	// Settled is how long a zone must belong to its view before anything in it is deleted. It is longer than the time between
	// external-dns's adjust request, which may not have included the zone, and the apply request that follows.
	Settled = time.Minute
	// unreadyListTimeout is the timeout for listing a zone that probably cannot be read.
	unreadyListTimeout = 4 * time.Second
)

// ViewZone is a zone of a view.
type ViewZone struct {
	View *View
	Zone string
}

// In returns the zone of this view.
func (v *View) In(zone string) ViewZone { return ViewZone{v, zone} }

// Membership describes how a zone belongs to its view. A zone is either configured, or found through a DNSZone or at the DNS service.
// It is "updated" while the webhook lists and changes its records. Otherwise it waits, and its records are kept unchanged.
type Membership struct {
	Found *zonesource.Zone // nil if the zone is in the configuration
	Waits string           // why the zone is not updated now; "" if it is
	// Since is when the zone joined its view, or became readable again. It is zero for a zone without a DNSZone that has been readable
	// since the webhook started.
	Since time.Time
}

// isUpdated reports whether the webhook lists and changes the records of the zone now.
func (m Membership) isUpdated() bool { return m.Waits == "" }

// isConfigured reports whether the configuration lists the zone. Other zones are found through DNSZones, or at the DNS service.
func (m Membership) isConfigured() bool { return m.Found == nil }

// IsUnreadable reports whether the zone is only skipped because it could not be listed.
func (m Membership) IsUnreadable() bool {
	shouldBeReady := m.isConfigured() || m.Found.State == zonesource.Ready
	return !m.isUpdated() && shouldBeReady
}

// hasObject reports whether a DNSZone adds the zone to its view.
func (m Membership) hasObject() bool { return m.Found != nil && m.Found.Object != "" }

// source returns what adds the zone to its view, for users.
func (m Membership) source() string {
	switch {
	case m.hasObject():
		return "DNSZone " + m.Found.Object
	case m.Found != nil:
		return "domainFilter"
	}
	return "configuration"
}

// whyLeft returns the probable reason if the zone is no longer found.
func (m Membership) whyLeft() string {
	if m.hasObject() {
		return "its DNSZone is gone, is being deleted or is no longer selected"
	}
	return "the DNS service no longer lists it"
}

// Recently returns a message that the zone has joined its view only recently.
func (m Membership) Recently(zone ViewZone) string {
	if m.isConfigured() {
		return fmt.Sprintf("zone %s of view %s can be read again only since %s", zone.Zone, zone.View.Name, Stamp(m.Since))
	}
	return fmt.Sprintf("zone %s has joined view %s only now, as it does after each start or outage", zone.Zone, zone.View.Name)
}

// The states of a zone in metrics.
const (
	zonePublished = "published"
	zoneWaiting   = "waiting"
	zoneRefused   = "refused"
)

func (m Membership) state() string {
	switch {
	case m.isUpdated():
		return zonePublished
	case m.Found != nil && m.Found.State == zonesource.Refused:
		return zoneRefused
	}
	return zoneWaiting
}

// Zoning contains the zones of each view at one moment. It is immutable. All requests of a synchronization must use the same zoning: if
// external-dns received the records of a zone, but the adjusted endpoints did not include its names, it would delete them all. So zones
// join and leave a view only when external-dns requests the records.
type Zoning struct {
	Of     map[ViewZone]Membership
	Places []ViewZone            // zones that are updated, ordered by view and name
	inside map[ViewZone][]string // the view's zones below each zone, sorted, including those that are not updated
}

// configuredZoning returns the zones of the configuration.
func configuredZoning(views []*View) *Zoning {
	z := &Zoning{Of: map[ViewZone]Membership{}}
	for _, v := range views {
		for _, zone := range v.Zones {
			z.Of[ViewZone{v, zone}] = Membership{}
		}
	}
	z.buildIndexes(views)
	return z
}

// buildIndexes derives Places and inside from Of.
func (z *Zoning) buildIndexes(views []*View) {
	z.inside = map[ViewZone][]string{}
	for viewZone, m := range z.Of {
		if m.isUpdated() {
			z.Places = append(z.Places, viewZone)
		}
		for rest := dnsname.Parent(viewZone.Zone); rest != ""; rest = dnsname.Parent(rest) {
			if enclosing := (ViewZone{viewZone.View, rest}); z.has(enclosing) {
				z.inside[enclosing] = append(z.inside[enclosing], viewZone.Zone)
			}
		}
	}
	for _, zones := range z.inside {
		slices.Sort(zones)
	}
	slices.SortFunc(z.Places, byViewAndName(views))
}

// byViewAndName returns a function that orders zones as their views are ordered, and then by name.
func byViewAndName(views []*View) func(a, b ViewZone) int {
	return func(a, b ViewZone) int {
		byView := cmp.Compare(slices.Index(views, a.View), slices.Index(views, b.View))
		return cmp.Or(byView, strings.Compare(a.Zone, b.Zone))
	}
}

// withFound returns a Zoning in which found, by the name of the view, replaces the zones that were found before.
func (z *Zoning) withFound(views []*View, found map[string][]zonesource.Zone) *Zoning {
	next := &Zoning{Of: map[ViewZone]Membership{}}
	for viewZone, m := range z.Of {
		if m.isConfigured() {
			next.Of[viewZone] = Membership{Since: m.Since} // without the reason to wait: the zone may be readable again
		}
	}
	for _, v := range views {
		for _, zone := range found[v.Name] {
			viewZone := ViewZone{v, zone.Name}
			if next.has(viewZone) {
				continue // the configuration has the zone, too
			}
			m := Membership{Found: &zone}
			switch zone.State {
			case zonesource.Leaving:
				m.Waits = "its DNSZone is being deleted"
			case zonesource.Refused:
				m.Waits = cmp.Or(zone.Why, "it was rejected")
			}
			next.Of[viewZone] = m
		}
	}
	next.buildIndexes(views)
	return next
}

// withWaiting returns a Zoning in which some zones are not updated, for the given reasons.
func (z *Zoning) withWaiting(views []*View, why map[ViewZone]string) *Zoning {
	if len(why) == 0 {
		return z
	}
	next := &Zoning{Of: make(map[ViewZone]Membership, len(z.Of))}
	for viewZone, m := range z.Of {
		m.Waits = cmp.Or(m.Waits, why[viewZone])
		next.Of[viewZone] = m
	}
	next.buildIndexes(views)
	return next
}

// Names returns the zones of all views, sorted, including those that are not updated.
func (z *Zoning) Names() (names []string) {
	for at := range z.Of {
		names = append(names, at.Zone)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (z *Zoning) has(viewZone ViewZone) bool {
	_, ok := z.Of[viewZone]
	return ok
}

// setJoinTimes sets Membership.Since of the updated zones. last is the previous zoning.
// Only the goroutine that created z may call it.
func (z *Zoning) setJoinTimes(last *Zoning, beforeReload *joinTimes, isFirstListing bool, now time.Time) {
	for viewZone, m := range z.Of {
		if !m.isUpdated() {
			continue
		}
		sinceBeforeReload, joinedBeforeReload := beforeReload.of(viewZone)
		switch {
		case last.isUpdated(viewZone):
			m.Since = last.Of[viewZone].Since
		case joinedBeforeReload:
			m.Since = sinceBeforeReload
		case isFirstListing && !m.hasObject():
			m.Since = time.Time{} // since the start
		default:
			m.Since = now
		}
		z.Of[viewZone] = m
	}
}

// joinTimes contains Membership.Since of the updated zones from DNSZones. Its keys have the names of views instead of
// pointers, so that they stay valid after a reload.
type joinTimes map[zoneNames]time.Time

type zoneNames struct{ view, zone string }

// of returns when a zone has joined its view. t may be nil.
func (t *joinTimes) of(viewZone ViewZone) (since time.Time, ok bool) {
	if t != nil {
		since, ok = (*t)[zoneNames{viewZone.View.Name, viewZone.Zone}]
	}
	return since, ok
}

// Succeed takes over from old the times at which zones from DNSZones joined their views, so that a reload does not delay deletions. moved
// reports whether the DNS service of a view has changed. Succeed must be called before the first listing.
func (z *Lister) Succeed(old *Lister, moved func(view string) bool) {
	z.identity = old.identity
	times := joinTimes{}
	if inherited := old.beforeReload.Load(); inherited != nil { // old is replaced before its own first listing
		maps.Copy(times, *inherited)
	} else {
		for viewZone, m := range old.Zoning().Of {
			if !m.isConfigured() && m.isUpdated() {
				times[zoneNames{viewZone.View.Name, viewZone.Zone}] = m.Since
			}
		}
	}
	maps.DeleteFunc(times, func(viewZone zoneNames, _ time.Time) bool {
		return z.Views.ByName[viewZone.view] == nil || moved(viewZone.view)
	})
	z.beforeReload.Store(&times)
}

// isUpdated reports whether its view has the zone, and uses it now.
func (z *Zoning) isUpdated(viewZone ViewZone) bool {
	m, ok := z.Of[viewZone]
	return ok && m.isUpdated()
}

// ZoneOf is like ZoneAround, but returns no zone for a name that the domain filter of the view excludes.
func (z *Zoning) ZoneOf(v *View, name string) (zone string, ok bool) {
	zone, ok = z.ZoneAround(v, name)
	if zone != "" && !v.Names.Match(name) {
		return "", false
	}
	return zone, ok
}

// content returns a zone without its records.
func (z *Zoning) content(zone ViewZone) Content {
	above := dnsname.Parent(zone.Zone)
	parent, _ := z.ZoneAround(zone.View, above)
	return Content{ViewZone: zone, below: z.inside[zone], hasParent: parent != ""}
}

// ZoneAround returns the longest zone of the view that contains name. ok is false if there is none, or if that zone is not updated: the
// name does not belong to the parent zone then.
func (z *Zoning) ZoneAround(v *View, name string) (zone string, ok bool) {
	for rest := name; rest != ""; rest = dnsname.Parent(rest) {
		if m, isZone := z.Of[ViewZone{v, rest}]; isZone {
			return rest, m.isUpdated()
		}
	}
	return "", false
}

// FindZoning returns the current zones: those of the configuration, and those that Found returns.
func (z *Lister) FindZoning() (*Zoning, error) {
	return z.findZoning(func(map[string][]zonesource.Zone) {})
}

// findZoning is FindZoning. It calls examine with the found zones, before it leaves out the unserved ones.
func (z *Lister) findZoning(examine func(map[string][]zonesource.Zone)) (*Zoning, error) {
	base := z.zoning.Load()
	if z.Found == nil {
		if hasWaitingZones := len(base.Places) < len(base.Of); hasWaitingZones {
			base = base.withFound(z.Views.All, nil) // clears their reasons to wait, so that they are tried again
		}
		return base, nil
	}
	found, err := z.Found()
	if err != nil {
		return nil, fmt.Errorf("view: list of zones: %w", err)
	}
	examine(found)
	return base.withFound(z.Views.All, z.withoutUnserved(found)), nil
}

// activate makes next the zoning that all requests use, and logs the differences. Its caller must hold the semaphore z.listing.
func (z *Lister) activate(ctx context.Context, next *Zoning) {
	last := z.zoning.Swap(next)
	beforeReload := z.beforeReload.Swap(nil)
	z.Metrics.countZones(z.Views.All, next) // also without a difference, because the counts may be those of the previous configuration
	if last == next {
		return
	}

	for zone, before := range last.Of {
		if before.isUpdated() && !next.isUpdated(zone) {
			z.Metrics.Records.DeleteLabelValues(zone.View.Name, zone.Zone)
			z.logDeparture(ctx, zone, before, next)
		}
	}

	for zone, m := range next.Of {
		if m.isConfigured() {
			z.logConfiguredZone(ctx, zone, m, last.Of[zone])
		} else {
			z.logFoundZone(ctx, zone, m, last, beforeReload)
		}
	}
}

// logDeparture logs that a found zone is no longer updated.
func (z *Lister) logDeparture(ctx context.Context, zone ViewZone, before Membership, next *Zoning) {
	m, isStillKnown := next.Of[zone]
	if isStillKnown && m.isConfigured() {
		return // see logConfiguredZone
	}
	z.Log.InfoContext(ctx, "the view no longer has the zone; the zone's records are kept unchanged",
		"view", zone.View.Name, "zone", zone.Zone, "reason", cmp.Or(m.Waits, before.whyLeft()))
}

// logConfiguredZone logs if a zone of the configuration has become unreadable, or readable again.
func (z *Lister) logConfiguredZone(ctx context.Context, zone ViewZone, m, before Membership) {
	switch {
	case !m.isUpdated() && (before.isUpdated() || before.IsPending()):
		state, _ := z.Trouble(zone)               // "unreadable since …" or "unreachable since …"
		if strings.HasPrefix(state, unreadable) { // unreachable servers are logged elsewhere
			z.Log.WarnContext(ctx, "zone cannot be read: its records stay as they are, and the other zones continue", "view", zone.View.Name,
				"zone", zone.Zone, "error", m.Waits)
		}
	case m.isUpdated() && !before.isUpdated() && !before.IsPending():
		z.Log.InfoContext(ctx, "zone can be read again", "view", zone.View.Name, "zone", zone.Zone)
	}
}

// logFoundZone logs if a zone that is not in the configuration has joined its view, or has a new reason not to be in use.
func (z *Lister) logFoundZone(ctx context.Context, zone ViewZone, m Membership, last *Zoning, beforeReload *joinTimes) {
	if m.isUpdated() {
		_, joinedBeforeReload := beforeReload.of(zone)
		if !last.isUpdated(zone) && !joinedBeforeReload {
			z.Log.InfoContext(ctx, "zone joined the view", "view", zone.View.Name, "zone", zone.Zone, "object", m.Found.Object)
		}
		return
	}

	before, wasKnown := last.Of[zone]
	wasWaiting := wasKnown && !before.isUpdated() && !before.IsPending()
	// Waits is not compared, because it can contain an error whose text changes.
	isAlreadyLogged := wasWaiting && m.Found.State == before.Found.State && m.Found.Why == before.Found.Why
	if !isAlreadyLogged && !m.IsPending() {
		z.Log.WarnContext(ctx, "zone not in use: its existing records are kept unchanged, and no new ones are created",
			"view", zone.View.Name, "zone", zone.Zone, "object", m.Found.Object, "reason", m.Waits)
	}
}

// Departed returns a function that returns an error if a zone has left its view since the last synchronization, so that a change in it must
// not be made. If the current zones are unknown, no zone has left.
func (z *Lister) Departed() func(ViewZone) error {
	none := func(ViewZone) error { return nil }
	if z.Found == nil {
		return none
	}
	zoning := z.zoning.Load()
	found, err := z.Found()
	if err != nil {
		return none
	}
	return func(zone ViewZone) error {
		if m, has := zoning.Of[zone]; has && m.isConfigured() {
			return nil
		}
		isStillFound := slices.ContainsFunc(found[zone.View.Name], func(f zonesource.Zone) bool {
			isMember := f.State == zonesource.Ready || f.State == zonesource.Unready
			return f.Name == zone.Zone && isMember
		})
		if isStillFound {
			return nil
		}
		return fmt.Errorf("zone %s has left view %s: %s", zone.Zone, zone.View.Name, zoning.Of[zone].whyLeft())
	}
}

// reasonToSkip returns why a zone that could not be listed is skipped, or "" if the error has to be handled like that of any other zone. A
// zone is skipped if its DNSZone is not ready, or if the server reports that it does not serve the zone.
func (m Membership) reasonToSkip(err error) string {
	switch {
	case !m.hasObject():
		return ""
	case m.Found.State == zonesource.Unready:
		return fmt.Sprintf("%s; it cannot be listed: %v", m.Found.Why, err)
	case backend.KindOf(err) != backend.Temporary:
		return fmt.Sprintf("its DNSZone says it is ready, and it cannot be listed: %v", err)
	}
	return ""
}
