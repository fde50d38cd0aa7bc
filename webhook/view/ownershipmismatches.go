package view

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/apex"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// ownershipMismatches finds the requested names that external-dns does not update, because it does not own their records. external-dns
// does not report them.
//
// Each Adjust finds the differences, one for each requested record. Apply forgets those that external-dns tries to correct. If the next
// Adjust finds one of the others again, external-dns has ignored it, and its name is reported. The maps use difference.hostHash as keys.
type ownershipMismatches struct {
	seed maphash.Seed

	mu        sync.Mutex
	differing map[uint64]mismatch // the names that differed in the last Adjust and that no Apply has changed since
	reported  map[uint64]string   // why external-dns does not update a name, for names that have been logged and still differ
	problems  []problem.Problem

	replaced replaced // manually replaced records, for the next response to GET /records

	lastComparison time.Time
}

const (
	manyRecords        = 10_000           // comparing more would take a large part of a synchronization that runs every second
	comparisonInterval = 10 * time.Second // time between two comparisons if there are more than manyRecords
)

// comparisonDue reports whether the existing records should be compared with the requested records now.
func (o *ownershipMismatches) comparisonDue(requestedCount int, now time.Time) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if requestedCount > manyRecords && now.Sub(o.lastComparison) < comparisonInterval {
		return false
	}
	o.lastComparison = now
	return true
}

// current returns why external-dns does not update names, and the names that differ. The caller must not modify the first map.
func (o *ownershipMismatches) current() (whyNotUpdated map[uint64]string, differing map[uint64]mismatch) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.reported, maps.Clone(o.differing)
}

// currentProblems returns a problem for each view and reason.
func (o *ownershipMismatches) currentProblems() []problem.Problem {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.problems
}

// difference is an existing record with other values or another owner than requested, or beside which a requested record is missing.
type difference struct {
	view     *zones.View
	existing *endpoint.Endpoint
	setID    string // the set identifier without the name of the view
	object   string // the object that requests the name

	requestedType string
	neighborhood  neighborhood // the effect of other programs' records at the name; unobstructed if existing is to be replaced

	isUnowned   bool // the record exists without an owner. external-dns ignores it, so no second Adjust is needed, and none may follow soon
	needsPrefix bool // its ownership record would be outside the zones
}

func (d *difference) hostHash(seed maphash.Seed) uint64 {
	return hostKey{d.view.Name, d.existing.DNSName}.hash(seed)
}

// mismatch is what is remembered of the differences of a name.
type mismatch struct {
	existing  uint64   // the hash of the first existing record
	requested []string // the types of the requested records that external-dns has not tried to write
}

func (d *difference) existingHash(seed maphash.Seed) uint64 {
	return newHash(seed).add(d.existing.RecordType).add(d.existing.Targets...).Sum64()
}

// comparer compares the requested records of one Adjust with the existing ones.
type comparer struct {
	views    *zones.Views
	registry ownership.Registry
	manages  func(host, recordType string) bool
	snapshot *zones.Snapshot
	others   *otherClusters // nil if there are none
}

// findDifferences compares what external-dns requests with the existing records. kept are the names that stay as they are.
func (c *comparer) findDifferences(requested []*endpoint.Endpoint, kept keptNames) (found []difference, reclaimed []*endpoint.Endpoint) {
	hasOwnersInCluster := slices.ContainsFunc(c.views.All, (*zones.View).HasOwnersInCluster)
	for _, e := range requested {
		if hasOwnersInCluster && c.reclaims(e, kept) {
			reclaimed = append(reclaimed, e)
		} else if d, differs := c.differenceOf(e, kept); differs {
			found = append(found, d)
		}
	}
	return found, reclaimed
}

// differenceOf compares a requested record with the existing records of its name. A record of another cluster, or without an owner,
// differs even if it has the same values, because it would not follow the next address.
func (c *comparer) differenceOf(e *endpoint.Endpoint, kept keptNames) (d difference, differs bool) {
	v, setID, _ := c.views.ViewOf(e.SetIdentifier)
	key := backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}
	lacksOwner := c.lacksOwner(v, key) && !kept.has(v, e)
	isNotOurs, hasValues := lacksOwner || c.others.owns(v, key), c.snapshot.HasValues(v, key, e.Targets)
	if !isNotOurs && hasValues {
		return d, false // a shortcut for nearly all records, because Published allocates memory
	}
	published := c.snapshot.Published(v.Name, e.DNSName)
	if len(published) == 0 {
		return d, false
	}

	d = difference{view: v, setID: setID, object: e.Labels[endpoint.ResourceLabelKey], requestedType: e.RecordType}
	d.needsPrefix = lacksOwner && c.needsPrefix(v, e.DNSName)
	for _, s := range published {
		switch {
		case s.SetIdentifier != e.SetIdentifier: // external-dns plans each set identifier separately
		case s.RecordType == e.RecordType && s.Targets.Same(e.Targets) && !isNotOurs:
			return d, false
		case replaces(s.RecordType, e.RecordType), replaces(e.RecordType, s.RecordType):
			d.existing = s
		}
	}
	if d.existing != nil {
		existingKey := backend.Key{Name: key.Name, Type: d.existing.RecordType, SetID: setID}
		d.isUnowned = lacksOwner && c.lacksOwner(v, existingKey)
		return d, true
	}

	// The requested record replaces nothing, but a record of another program may keep external-dns from creating it.
	found, foreign := c.neighborhoodOf(v, key)
	isMissingBesideForeign := found == obstructed || found == compatibleRecord
	if !isMissingBesideForeign {
		return d, false
	}
	d.neighborhood = found
	d.existing = &endpoint.Endpoint{}
	zones.Fill(d.existing, foreign, e.SetIdentifier)
	return d, true
}

// needsPrefix reports whether the ownership record of a name would be outside the zones.
func (c *comparer) needsPrefix(v *zones.View, name string) bool {
	return slices.Contains(v.Zones, name) && apex.CannotOwn(c.registry, name, v.Zones)
}

// lacksOwner reports whether a record needs an ownership record, and has none.
func (c *comparer) lacksOwner(v *zones.View, key backend.Key) bool {
	return c.snapshot.OwnerOf(v, key).State == zones.NoOwner && c.manages(key.Name, key.Type)
}

// manages returns Manages, or assumes the default flags of external-dns. If the configuration does not repeat its owner ID, it may not
// repeat its registry or its suffix either, so that no record is known to need an owner.
func (c *Config) manages() func(host, recordType string) bool {
	if c.Manages != nil {
		return c.Manages
	}
	isRepeated := c.Registry.Owner() != "default"
	return func(_, recordType string) bool { return isRepeated && zones.IsAddressOrCNAME(recordType) }
}

// report stores the differences, and reports those that already existed in the last Adjust and that external-dns has not changed since.
func (o *ownershipMismatches) report(
	ctx context.Context, log *slog.Logger, m *Metrics, differences []difference, snapshot *zones.Snapshot,
) (names []requestedName) {
	o.mu.Lock()
	defer o.mu.Unlock()
	ignored, whyByHost := o.storeDifferences(differences)

	o.replaced = replaced{}
	namesByViewAndReason := map[[2]string]int{}
	newNames := 0
	for _, d := range ignored {
		reason, why, originalLabels := d.explain(snapshot)
		namesByViewAndReason[[2]string{d.view.Name, reason}]++
		if originalLabels != nil {
			o.replaced[hostKey{d.view.Name, d.existing.DNSName}] = originalLabels
		}
		host := d.hostHash(o.seed)
		names = append(names, requestedName{hostKey{d.view.Name, d.existing.DNSName}, d.object})
		whyByHost[host] = why

		if wasLogged := o.reported[host] != ""; wasLogged {
			continue
		}
		newNames++
		if newNames <= maxLogLines {
			log.WarnContext(ctx, "external-dns does not update this record, because it does not own it: "+why,
				"view", d.view.Name, "record", d.existing.DNSName+" "+d.existing.RecordType, "values", []string(d.existing.Targets))
		}
	}
	if newNames > maxLogLines {
		log.WarnContext(ctx, "more records that external-dns does not own are requested than are shown", "names", newNames, "shown", maxLogLines)
	}

	o.reported = whyByHost
	o.problems = mismatchProblems(namesByViewAndReason)
	zones.Replace(m.namesNotOwned, namesByViewAndReason)
	return names
}

// storeDifferences replaces o.differing. It returns the first difference of each name that had the same existing record in the last Adjust,
// and the entries of o.reported for the names that still differ. The caller must hold mu.
func (o *ownershipMismatches) storeDifferences(differences []difference) (ignored []difference, stillReported map[uint64]string) {
	previous := o.differing
	o.differing = make(map[uint64]mismatch, len(differences))
	stillReported = make(map[uint64]string, len(o.reported))
	for _, d := range differences {
		host := d.hostHash(o.seed)
		m, hasEarlierDifference := o.differing[host]
		m.existing = cmp.Or(m.existing, d.existingHash(o.seed))
		m.requested = append(m.requested, d.requestedType)
		o.differing[host] = m

		willBeCreated := d.neighborhood == compatibleRecord // separateFromForeign makes external-dns create such a record
		if hasEarlierDifference || willBeCreated {
			continue
		}
		if previous[host].existing == m.existing || d.isUnowned {
			ignored = append(ignored, d)
		}
		if why := o.reported[host]; why != "" {
			stillReported[host] = why
		}
	}
	return ignored, stillReported
}

// mismatchProblems returns one problem for each view and reason. counts has the number of names for each such pair.
func mismatchProblems(counts map[[2]string]int) (all []problem.Problem) {
	for key, count := range counts {
		view, reason := key[0], key[1]
		all = append(all, problem.Problem{Kind: problem.NamesLeftAlone, View: view, Message: fmt.Sprintf(
			"view %s: %d names have records that external-dns does not own (%s). `spokedns explain NAME` says how to correct each one",
			view, count, reason)})
	}
	return all
}

// The values of the label "reason" in the metric of names that external-dns does not own.
const (
	mismatchWithoutOwner = "without owner"
	mismatchOtherOwner   = "another owner or prefix"
	mismatchReplaced     = "replaced by hand"
)

// explain returns why a difference lasts: reason is for metrics, why for users. If a user has replaced a record that external-dns can
// restore, originalLabels are the labels of that record.
func (d *difference) explain(snapshot *zones.Snapshot) (reason, why string, originalLabels endpoint.Labels) {
	if d.neighborhood == obstructed {
		reason, why = d.explainObstruction(snapshot)
		return reason, why, nil
	}
	txt, isForExisting, originalLabels := d.ownershipRecord(snapshot)
	if txt == nil && d.needsPrefix {
		return mismatchWithoutOwner, "the record has no ownership record. To let external-dns manage it, " + apex.PrefixAdvice +
			", and then run " + takeoverOf(d.existing.DNSName), nil
	}
	willBeRestored := originalLabels != nil
	reason, why = mismatchReason(d.view, []string{d.existing.DNSName}, txt, isForExisting, willBeRestored)
	return reason, why, originalLabels
}

// explainObstruction is explain for a requested record that is missing, because its name has a record of another type and owner.
func (d *difference) explainObstruction(snapshot *zones.Snapshot) (reason, why string) {
	txt := snapshot.OwnerOfEndpoint(d.existing).Record
	why = fmt.Sprintf("external-dns creates no %[1]s record beside the %[2]s record, which it does not own. "+
		"If %[1]s is in its --managed-record-types, choose another name, or delete the %[2]s record if nobody needs it",
		d.requestedType, d.existing.RecordType) + adviceBeside(d.existing.RecordType, d.requestedType)
	if txt == nil {
		return mismatchWithoutOwner, why
	}
	return mismatchOtherOwner, fmt.Sprintf("ownership record %s names owner %q. %s", txt.Name, zones.OwnerIDIn(txt), why)
}

// WhyNotOwned returns why external-dns would not update hosts that are not its own. txt is the ownership record of one, or nil.
func WhyNotOwned(v *zones.View, txt *backend.RRset, hosts []string) string {
	const isForExisting, willBeRestored = true, false
	_, why := mismatchReason(v, hosts, txt, isForExisting, willBeRestored)
	return why
}

// mismatchReason returns why external-dns does not update an existing record: reason is for metrics, why for users. txt is the name's
// ownership record, or nil. It is either for the existing record, or for one of another type that a user has replaced.
func mismatchReason(v *zones.View, hosts []string, txt *backend.RRset, isForExisting, willBeRestored bool) (reason, why string) {
	switch {
	case txt == nil:
		return mismatchWithoutOwner, "the record has no ownership record. To let external-dns manage it, run " + takeoverOf(hosts...)
	case willBeRestored:
		return mismatchReplaced, fmt.Sprintf("the record was replaced manually; the one with ownership record %s is restored now", txt.Name)
	case !isForExisting:
		return mismatchReplaced, fmt.Sprintf("the record was replaced manually with one of another type (ownership record %s, owner %q). "+
			"If that external-dns still publishes the name, delete the new record, and it restores the original. "+
			"Otherwise, run `spokedns takeover --from-owner=%s`", txt.Name, zones.OwnerIDIn(txt), shell.Quote(zones.OwnerIDIn(txt)))
	}
	return mismatchOtherOwner, fmt.Sprintf("ownership record %s names owner %q. "+
		"external-dns only updates records that match its own --txt-owner-id and --txt-prefix: compare both. If that is another cluster, "+
		"%s. If it no longer runs, use `spokedns takeover --from-owner=%s`",
		txt.Name, zones.OwnerIDIn(txt), adviceForTakenName(v), shell.Quote(zones.OwnerIDIn(txt)))
}

// takeoverOf returns the command that takes over some hosts. For many, it is the one that offers all names.
func takeoverOf(hosts ...string) string {
	const maxHosts = 5
	command := "spokedns takeover"
	if hosts = slices.Compact(slices.Sorted(slices.Values(hosts))); len(hosts) <= maxHosts {
		for _, host := range hosts {
			command += " " + shell.Quote(strings.ReplaceAll(host, "*", `\*`))
		}
	}
	return "`" + command + "`"
}

// forgetRequested forgets the differences that the changes of an Apply correct: external-dns only changes records that it owns.
func (o *ownershipMismatches) forgetRequested(entries []*write.Entry) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, x := range entries {
		if x.View == nil {
			continue
		}
		key := hostKey{x.View.Name, x.Unit} // Unit is the host name, also for an ownership record
		delete(o.replaced, key)
		if x.New != nil && !x.IsOwnership {
			o.forgetType(key.hash(o.seed), x.Key.Type)
		}
	}
}

// forgetType removes one difference of a name. Its other records can belong to another program, or be kept by --policy=create-only.
func (o *ownershipMismatches) forgetType(host uint64, typ string) {
	m := o.differing[host]
	i := slices.Index(m.requested, typ)
	switch {
	case i < 0:
		return
	case len(m.requested) == 1:
		delete(o.differing, host)
	default:
		o.differing[host] = mismatch{m.existing, slices.Concat(m.requested[:i], m.requested[i+1:])}
	}
}

// replaces reports whether a record of type requested replaces an existing one: both have the same type, or a CNAME replaces addresses.
func replaces(existing, requested string) bool {
	isAddress := existing == endpoint.RecordTypeA || existing == endpoint.RecordTypeAAAA
	return existing == requested || (isAddress && requested == endpoint.RecordTypeCNAME)
}
