package controller

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// catalog is a catalog zone (RFC 9432), from which secondaries learn which zones exist. Its producers are the primaries that serve it. A
// secondary transfers the catalog from any producer, and deletes the zones that are not listed. So every producer must list all member
// zones, and have the same serial.
type catalog struct {
	*Controller
	name string

	queueing sync.Mutex
	queue    []*membership

	writing              sync.Mutex                                      // guards the fields below
	serial               uint32                                          // the highest serial of all producers
	isAheadOfSecondaries bool                                            // the serial is higher than that of any secondary
	settings             map[types.NamespacedName]*nameserver.ZoneConfig // last written to each primary
	notified             time.Time                                       // when the primaries last repeated their notifications
}

// membership is a request to add a zone to a catalog zone, or to remove it.
type membership struct {
	zone      string
	isMember  bool                   // true adds the zone, false removes it
	primaries []types.NamespacedName // the zone's primaries, including those from which it is being removed
	err       error                  // result of the write
}

// producer is a primary that has the catalog zone.
type producer struct {
	name types.NamespacedName
	conn *connection
	live []backend.RRset // nil: the zone does not exist there
	soa  rfc2136.SOA
}

func (c *Controller) catalog(name string) *catalog {
	known, _ := c.catalogs.LoadOrStore(name, &catalog{Controller: c, name: name, settings: map[types.NamespacedName]*nameserver.ZoneConfig{}})
	return known.(*catalog)
}

// catalogOf returns the catalog zone that a server uses, or "".
func catalogOf(s *v1alpha1.DNSServer) string {
	if s.Spec.Role != v1alpha1.Secondary || s.Spec.Control == nil || s.Spec.Control.Catalog == nil {
		return ""
	}
	name, err := backend.Name(s.Spec.Control.Catalog.Zone)
	if err != nil {
		return ""
	}
	return name
}

// catalogsOf returns the catalog zones that the servers use.
func catalogsOf(servers []*zoneServer) []string {
	var names []string
	for _, s := range servers {
		if name := catalogOf(s.object); name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// addToCatalogs adds the zone to the catalog zones of its secondaries after a primary serves it, and returns the errors.
// An existing entry is only written again after a primary was restored, because it may have lost its catalog zones, too.
func (r *reconciliation) addToCatalogs(ctx context.Context, primaries []*primary, secondaries []*zoneServer) (problems []readiness) {
	isServed := slices.ContainsFunc(primaries, func(p *primary) bool { return p.err == nil })
	wasRestored := slices.ContainsFunc(primaries, func(p *primary) bool { return p.filled })
	for _, name := range catalogsOf(secondaries) {
		isListed := r.state.catalogs[name] && !wasRestored
		if !isServed || isListed {
			continue
		}
		err := r.catalog(name).change(ctx, r.state.joinRequest(), r.servers)
		if err != nil {
			problems = append(problems, readiness{reason: ReasonServersFailing, message: err.Error()})
		}
		r.state.catalogs[name] = err == nil
	}
	return problems
}

// removeFromCatalogs removes the zone from catalog zones that its secondaries no longer use, and deletes catalog zones
// from primaries that have none of their members.
func (r *reconciliation) removeFromCatalogs(ctx context.Context, leaving []*leavingServer, secondaries []*zoneServer) {
	// A server keeps the zone if its removal has failed, or if another DNSZone takes it over.
	keepsZone := func(l *leavingServer) bool { return l.err != nil || l.successor != nil }
	leaving = slices.DeleteFunc(slices.Clone(leaving), keepsZone)
	r.leaveCatalogs(ctx, leaving, catalogsOf(secondaries))
	r.deleteUnneededCatalogs(ctx, leaving)
}

// leaveCatalogs removes the zone from the catalog zones of the leaving servers, except from those that are still in use.
func (r *reconciliation) leaveCatalogs(ctx context.Context, leaving []*leavingServer, inUse []string) {
	for _, l := range leaving {
		switch name := catalogOf(l.object); {
		case name == "": // it uses no catalog zone
		case slices.Contains(inUse, name):
			l.keptByCatalog = name
		default:
			l.err = r.catalog(name).change(ctx, r.state.leaveRequest(), r.servers)
			delete(r.state.catalogs, name)
		}
	}
}

// deleteUnneededCatalogs deletes each catalog zone from the leaving primaries that are no longer among its producers.
func (r *reconciliation) deleteUnneededCatalogs(ctx context.Context, leaving []*leavingServer) {
	zones, err := r.listZones(ctx)
	if err != nil {
		return // without the DNSZones, the producers are unknown
	}
	for i := range r.servers {
		name := catalogOf(&r.servers[i])
		if name == "" {
			continue
		}
		_, producers := catalogMembers(name, zones, r.servers)
		for _, l := range leaving {
			if l.role != v1alpha1.Primary || l.err != nil {
				continue
			}
			// The last producer keeps the catalog zone, because secondaries must read that it is empty.
			isReplaced := len(producers) > 0 && !producers[l.name]
			if isReplaced && zoneConflict(name, zones, l.name) == nil { // with a conflict, the zone there belongs to a DNSZone
				l.err = r.catalog(name).removeFrom(ctx, l)
			}
		}
	}
}

// catalogMembers returns the zones that may be in a catalog zone, and its producers: the primaries of these zones.
func catalogMembers(
	name string, zones []v1alpha1.DNSZone, servers []v1alpha1.DNSServer,
) (members map[string]bool, producers map[types.NamespacedName]bool) {
	members, producers = map[string]bool{}, map[types.NamespacedName]bool{}
	for i := range zones {
		if content.HasEnded(&zones[i]) {
			continue
		}
		// A secondary that is no longer selected keeps the zone until it is released.
		for j := range servers {
			if catalogOf(&servers[j]) == name && isOn(&zones[i], keyOf(&servers[j])) {
				members[zones[i].Spec.ZoneName] = true
			}
		}
		selected, err := chooseServers(&zones[i], servers)
		if err != nil || !slices.ContainsFunc(selected.servers, func(s *v1alpha1.DNSServer) bool { return catalogOf(s) == name }) {
			continue
		}
		members[zones[i].Spec.ZoneName] = true
		for _, s := range selected.servers {
			if s.Spec.Role == v1alpha1.Primary {
				producers[keyOf(s)] = true
			}
		}
	}
	return members, producers
}

// A primary can have only one zone with a name. If a DNSZone and a catalog zone have the same name, the existing zone is kept: the
// DNSZone if its status lists the primary, otherwise the catalog zone.

// catalogConflict returns a message if a catalog zone has the name of the zone on a new primary, or "".
func (r *reconciliation) catalogConflict(ctx context.Context, selected selection) string {
	name := r.state.name
	i := slices.IndexFunc(r.servers, func(s v1alpha1.DNSServer) bool { return catalogOf(&s) == name })
	if i < 0 {
		return ""
	}
	zones, err := r.listZones(ctx)
	if err != nil {
		return err.Error()
	}
	_, producers := catalogMembers(name, zones, r.servers)
	for _, s := range selected.servers {
		isNewServer := r.state.servers[keyOf(s)] == nil
		if producers[keyOf(s)] && isNewServer {
			return fmt.Sprintf("%s is the catalog zone that DNSServer %s uses, and is on %s: choose another name in "+
				"spec.control.catalog.zone of that DNSServer, or a serverSelector without %s",
				name, keyOf(&r.servers[i]), keyOf(s), keyOf(s))
		}
	}
	return ""
}

// zoneConflict returns an error if a DNSZone has the name of a catalog zone on a primary.
func zoneConflict(catalog string, zones []v1alpha1.DNSZone, primary types.NamespacedName) error {
	for i := range zones {
		if z := &zones[i]; z.Spec.ZoneName == catalog && isOn(z, primary) {
			return fmt.Errorf(
				"DNSZone %s has the name there: choose another one for the catalog zone in spec.control.catalog.zone, or a "+
					"serverSelector of the DNSZone without %s",
				keyOf(z), primary,
			)
		}
	}
	return nil
}

// joinRequest returns the request to add the zone to a catalog zone.
func (z *zoneState) joinRequest() *membership {
	return &membership{zone: z.name, isMember: true, primaries: z.primaryNames()}
}

// leaveRequest returns the request to remove the zone from a catalog zone.
func (z *zoneState) leaveRequest() *membership {
	return &membership{zone: z.name, isMember: false, primaries: z.primaryNames()}
}

func (z *zoneState) primaryNames() (names []types.NamespacedName) {
	for name, s := range z.servers {
		if s.role == v1alpha1.Primary {
			names = append(names, name)
		}
	}
	return names
}

// change adds or removes a member zone. The caller that gets the lock writes the requests of all waiting callers in one batch.
func (c *catalog) change(ctx context.Context, m *membership, servers []v1alpha1.DNSServer) error {
	c.queueing.Lock()
	c.queue = append(c.queue, m)
	c.queueing.Unlock()

	c.writing.Lock()
	defer c.writing.Unlock()
	batch := c.takeQueue()
	if len(batch) > 0 { // an empty batch means that another caller has written m
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.opts.Call)
		defer cancel()
		err := c.write(ctx, batch, servers)
		for _, b := range batch {
			b.err = err
		}
	}
	if m.err != nil {
		return fmt.Errorf("catalog zone %s: %w", c.name, m.err)
	}
	return nil
}

func (c *catalog) takeQueue() []*membership {
	c.queueing.Lock()
	defer c.queueing.Unlock()
	batch := c.queue
	c.queue = nil
	return batch
}

// notifyEvery is the minimum interval between repeated notifications, for all missing zones together.
const notifyEvery = time.Second

// notifyAgain repeats the notification about the catalog zone if a secondary has not added or deleted the zone yet. A
// secondary that was down during the change would otherwise only check for changes after the SOA's refresh time, an hour.
func (r *reconciliation) notifyAgain(ctx context.Context) {
	for i := range r.servers {
		s := r.state.servers[keyOf(&r.servers[i])]
		name := catalogOf(&r.servers[i])
		if name == "" || s == nil {
			continue
		}
		awaitsCatalog := s.state == v1alpha1.Provisioned || s.state == v1alpha1.Leaving
		if awaitsCatalog && s.since.Before(r.now) { // it has waited since an earlier reconciliation
			r.catalog(name).notifyAgain(ctx)
		}
	}
}

func (c *catalog) notifyAgain(ctx context.Context) {
	c.writing.Lock()
	defer c.writing.Unlock()
	if time.Since(c.notified) < notifyEvery {
		return
	}
	c.notified = time.Now()
	ctx, cancel := context.WithTimeout(ctx, c.opts.Call)
	defer cancel()
	for name, conn := range c.connections.usable() {
		if isProducer := c.settings[name] != nil; isProducer {
			conn.refreshZone(ctx, c.opts.Log, c.name)
		}
	}
}

// removeFrom deletes the catalog zone from a primary that has none of its members.
func (c *catalog) removeFrom(ctx context.Context, l *leavingServer) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	ctx, cancel := context.WithTimeout(ctx, c.opts.Call)
	defer cancel()
	delete(c.settings, l.name)
	if err := l.conn.Remove(ctx, c.name); err != nil {
		return fmt.Errorf("catalog zone %s: %w", c.name, err)
	}
	l.conn.DNS.Forget(c.name)
	return nil
}

// write writes the changes to all producers.
func (c *catalog) write(ctx context.Context, batch []*membership, servers []v1alpha1.DNSServer) error {
	zones, err := c.listZones(ctx)
	if err != nil {
		return err
	}
	allowed, primaries := catalogMembers(c.name, zones, servers)
	for _, m := range batch {
		for _, name := range m.primaries {
			primaries[name] = true
		}
	}

	producers, mayLackMembers, errs := c.readProducers(ctx, primaries, zones, servers)
	maps.Copy(allowed, c.retainedMembers(ctx, allowed, zones, servers, producers)) // zones that are still served without a DNSZone
	var members []backend.RRset
	for zone := range c.members(allowed, producers, mayLackMembers, batch) {
		members = append(members, nameserver.CatalogMember(c.name, zone))
	}

	errs = append(errs, c.updateProducers(ctx, producers, members, servers)...)
	return errors.Join(errs...)
}

// readProducers transfers the catalog zone from the named servers, and raises c.serial to their serials. mayLackMembers is true if
// the secondaries may have a newer catalog zone than the producers that were read.
func (c *catalog) readProducers(
	ctx context.Context, names map[types.NamespacedName]bool, zones []v1alpha1.DNSZone, servers []v1alpha1.DNSServer,
) (producers []*producer, mayLackMembers bool, errs []error) {
	highestBefore := c.serial
	// Until this process has raised the serial, secondaries may have a higher one, with members that the producers have lost.
	mayLackMembers = !c.isAheadOfSecondaries
	for i := range servers {
		p := &producer{name: keyOf(&servers[i])}
		if !names[p.name] {
			continue
		}
		if err := zoneConflict(c.name, zones, p.name); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", p.name, err))
			mayLackMembers = true
			continue
		}
		p.conn = c.connections.get(ctx, &servers[i])
		if err := p.conn.whyUnavailable(); err != nil {
			mayLackMembers = true
			continue // it is updated when it can be reached again
		}

		var err error
		p.live, p.soa, err = transfer(ctx, p.conn.DNS, c.name)
		if err != nil && classify(err) != notServed {
			errs = append(errs, fmt.Errorf("%s: %w", p.name, err))
			mayLackMembers = true
			continue
		}
		if isBehind := rfc2136.Newer(highestBefore, p.soa.Serial); isBehind { // it may be restored from a backup that lacks members
			c.isAheadOfSecondaries = false
			mayLackMembers = true
		}
		c.serial = laterSerial(c.serial, p.soa.Serial)
		producers = append(producers, p)
	}
	return producers, mayLackMembers, errs
}

// updateProducers gives all producers the members and the same serial.
func (c *catalog) updateProducers(
	ctx context.Context, producers []*producer, members []backend.RRset, servers []v1alpha1.DNSServer,
) (errs []error) {
	// A serial from the current time is higher than any earlier one, even if all primaries have lost the zone or restored a backup.
	freshSerial := laterSerial(nextSerial(c.serial), uint32(time.Now().Unix()))
	settings := c.newSettings(ctx, servers)
	for _, p := range producers {
		serialBefore := p.soa.Serial
		if err := c.updatePrimary(ctx, p, settings, members, freshSerial); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", p.name, err))
			continue
		}
		c.serial = laterSerial(c.serial, p.soa.Serial)
		hasChanged := p.soa.Serial != serialBefore
		if hasChanged && !c.isAheadOfSecondaries { // secondaries only transfer the change if its serial is higher than theirs
			c.serial = laterSerial(c.serial, freshSerial)
			c.isAheadOfSecondaries = true
		}
	}
	return append(errs, c.alignSerials(ctx, producers)...)
}

// alignSerials raises the serial on the producers that are behind.
func (c *catalog) alignSerials(ctx context.Context, producers []*producer) (errs []error) {
	for _, p := range producers {
		if p.live == nil || !rfc2136.Newer(c.serial, p.soa.Serial) {
			continue
		}
		if err := c.raiseSerial(ctx, p); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", p.name, err))
		}
	}
	return errs
}

// members returns the new set of member zones: the existing members that are still allowed, with the requested changes. If no primary has
// the catalog zone, or a primary could not be read, all allowed zones are members, because secondaries delete unlisted zones.
func (c *catalog) members(allowed map[string]bool, producers []*producer, mayLackMembers bool, batch []*membership) map[string]bool {
	members := map[string]bool{}
	for _, p := range producers {
		for i := range p.live {
			if zone, ours := memberOf(c.name, &p.live[i]); ours && allowed[zone] {
				members[zone] = true
			}
		}
	}
	catalogExists := slices.ContainsFunc(producers, func(p *producer) bool { return p.live != nil })
	if !catalogExists || mayLackMembers {
		maps.Copy(members, allowed)
	}
	for _, m := range batch { // the last request for a zone wins
		if m.isMember {
			members[m.zone] = true
		} else {
			delete(members, m.zone)
		}
	}
	return members
}

// memberOf returns the zone of an entry, and whether we created the entry.
func memberOf(catalog string, set *backend.RRset) (zone string, ours bool) {
	if set.Type != "PTR" || len(set.Values) != 1 {
		return "", false
	}
	own := nameserver.CatalogMember(catalog, set.Values[0])
	return set.Values[0], own.Key == set.Key
}

// updatePrimary creates or updates the catalog zone on one primary. A new zone starts with freshSerial.
func (c *catalog) updatePrimary(
	ctx context.Context, p *producer, settings *nameserver.ZoneConfig, members []backend.RRset, freshSerial uint32,
) error {
	if p.live == nil || !reflect.DeepEqual(c.settings[p.name], settings) {
		_, err := p.conn.Ensure(ctx, *settings, func(context.Context) ([]backend.RRset, error) {
			return append(nameserver.CatalogZone(c.name, freshSerial), members...), nil
		})
		// If the server does not support the settings but already has the zone, its members can still be written.
		isUsableUnchanged := p.live != nil && errors.As(err, new(*nameserver.Unsupported))
		if err != nil && !isUsableUnchanged {
			return err
		}
		c.settings[p.name] = settings
		if p.live, p.soa, err = transfer(ctx, p.conn.DNS, c.name); err != nil {
			return err
		}
	}
	return c.writeMembers(ctx, p, members)
}

// writeMembers replaces our entries in the catalog zone of a producer, and reads its new serial.
func (c *catalog) writeMembers(ctx context.Context, p *producer, members []backend.RRset) error {
	isOurs := map[backend.Key]bool{} // entries that we did not create are kept
	for i := range p.live {
		_, ours := memberOf(c.name, &p.live[i])
		isOurs[p.live[i].Key] = ours
	}
	changes, _ := content.Changes(members, func(key backend.Key) bool { return isOurs[key] }, p.live)
	if len(changes) == 0 {
		return nil
	}
	if err := p.conn.DNS.Apply(ctx, c.name, changes); err != nil {
		return err
	}
	var err error
	p.soa, err = p.conn.DNS.SOA(ctx, c.name)
	return err
}

// raiseSerial raises a producer's serial to the highest serial of all producers.
func (c *catalog) raiseSerial(ctx context.Context, p *producer) error {
	live, _, err := p.conn.DNS.Transfer(ctx, c.name)
	if err != nil {
		return err
	}
	changes, err := serialChange(live, c.serial)
	if err != nil || len(changes) == 0 {
		return err
	}
	return p.conn.DNS.Apply(ctx, c.name, changes)
}

// newSettings returns the settings of the catalog zone. All secondaries that use it may transfer it and are notified,
// including those whose DNSServer is being deleted, because they must delete its members.
func (c *catalog) newSettings(ctx context.Context, servers []v1alpha1.DNSServer) *nameserver.ZoneConfig {
	settings := &nameserver.ZoneConfig{Zone: c.name}
	for i := range servers {
		if s := &servers[i]; catalogOf(s) == c.name {
			allowSecondary(settings, c.connections.get(ctx, s))
		}
	}
	return settings
}
