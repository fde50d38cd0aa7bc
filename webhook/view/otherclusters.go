package view

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/exclusive"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// otherClusters checks requested records against the names of other clusters, in one Adjust or Apply. The holders of a name are the
// clusters that have it according to the ownership records, including this cluster.
type otherClusters struct {
	views     *zones.Views
	rules     *policy.Policy
	known     func() policy.Facts
	snapshot  *zones.Snapshot
	isPreview bool                     // see nameGuard
	outdated  map[zones.ViewZone]error // the zones whose cached listings could not be refreshed

	mu        sync.Mutex
	contested map[hostKey]contest
	occupied  map[zones.ViewRecord]bool // the records of other clusters that keep requested ones from being published

	isRequested map[zones.ViewRecord]bool // those of them that this cluster requests in the same view
}

// contest is about a published name that another cluster has, too.
type contest struct {
	object, warning string
	rival           zones.ViewRecord
}

// checkRequested returns an error if external-dns must not plan a record. object is its resource label.
func (o *otherClusters) checkRequested(record exclusive.Record, object string) error {
	holders := o.holdersFor(record, ownership.Namespace(object))
	result, rival := exclusive.Decide(record, holders)
	if result == exclusive.Occupied {
		// Another cluster has this very record, so external-dns does not write it anyway. It stays in the response, because takeover and
		// --migrate-from-txt-owner need it there.
		o.noteOccupied(holders)
		o.noteRequested(rival)
		return nil
	}
	if !o.rules.Exclusive() {
		// Apply creates no record whose ownership record has another owner, even if that is all that is left of the other record.
		o.noteOccupied(slices.DeleteFunc(holders, func(h exclusive.Holder) bool {
			return h.IsOwn || h.Exists || h.View != record.View || h.Key != record.Key
		}))
		return nil
	}
	switch result {
	case exclusive.Refused: // another cluster has the name, and this one does not publish it in the view yet
		o.noteOccupied(holders)
		return o.errOfAnotherCluster(record.Name, ownership.Namespace(object), rival)
	case exclusive.Contested: // both clusters already publish the name
		o.noteContested(record, object, rival)
		return nil
	default:
		return o.checkOwnerIsReadable(record.Name, holders)
	}
}

// checkCreation returns an error for the creation of a name that belongs to another cluster. It repeats the check of Adjust during
// Apply, because the listing can be newer, and the owner ID of external-dns is certain now.
func (o *otherClusters) checkCreation(x *write.Entry, sharing share.Policy) error {
	record := exclusive.Record{Key: x.Key, View: x.View.Name, IsShared: sharing.Share}
	namespace := ownership.Namespace(x.Requester)
	holders := o.holdersFor(record, namespace)
	if result, rival := exclusive.Decide(record, holders); result == exclusive.Refused || result == exclusive.Occupied {
		return o.errOfAnotherCluster(record.Name, namespace, rival)
	}
	return o.checkOwnerIsReadable(record.Name, holders)
}

var (
	errOtherCluster = errors.New("the name belongs to another cluster")
	errOwnerUnknown = errors.New("another cluster may have the name")
)

func (o *otherClusters) errOfAnotherCluster(name, namespace string, rival exclusive.Holder) error {
	advice := adviceForTakenName(o.views.ByName[rival.View])
	if hasOnlyBaseHost := rival.Name != name; hasOnlyBaseHost {
		advice = o.rules.AdviceToShare(name, namespace, rival.Namespace)
	}
	return fmt.Errorf("%w: %s. To publish it here, %s", errOtherCluster, rival, advice)
}

// adviceForTakenName returns what users can do about a name that another running cluster has in a view.
func adviceForTakenName(v *zones.View) string {
	const remove = "remove the name from that cluster"
	if v.Backend.Limits().Unshared != "" {
		return remove + ", or choose another name"
	}
	return remove + ", or share it, which also moves it without a gap: in both clusters, set share: true in the rule, " +
		`or set overrides.share and give the object the annotation webhook-share: "true"`
}

// holdersFor returns the clusters that have the title of a record or of its guardian, such as www for
// _acme-challenge.www. It omits other clusters if names.allow lets the namespace publish the record beside theirs.
func (o *otherClusters) holdersFor(record exclusive.Record, namespace string) []exclusive.Holder {
	titles := tenancy.TitlesOf(record.Name, record.Type, o.isApex)
	holders := o.holdersOf(titles[0])
	if len(titles) > 1 && o.addsAnswerToChallenge(record, namespace, holders) { // having the wildcard gives no right to that
		holders, titles = slices.DeleteFunc(holders, func(h exclusive.Holder) bool { return h.IsOwn }), titles[1:]
	}
	if guard := titles[0].Guard(o.isApex); !backend.Reserved(record.Name) && (guard.Prevails || len(holders) == 0) {
		if guard.Prevails { // ownership records do not show who came first, so the host comes before its wildcard
			slices.SortFunc(guard.Titles, func(a, b tenancy.Title) int { return len(a) - len(b) })
		}
		for _, title := range guard.Titles {
			if ofGuardian := o.holdersOf(title); len(ofGuardian) > 0 {
				holders = append(holders, ofGuardian...)
				break
			}
		}
	}
	return slices.DeleteFunc(holders, func(h exclusive.Holder) bool {
		if h.IsOwn || h.Record == record { // no grant lets two clusters own the very same record
			return false
		}
		return o.rules.InParts(o.known()).Grants(namespace, record.Name, h.Namespace, h.Name)
	})
}

// addsAnswerToChallenge reports whether a record at the wildcard of an apex would give _acme-challenge an answer that it lacks now.
func (o *otherClusters) addsAnswerToChallenge(record exclusive.Record, namespace string, holders []exclusive.Holder) bool {
	if record.Type == endpoint.RecordTypeCNAME {
		return o.rules.InParts(o.known()).ChoosesNewAlias(record.View, namespace, record.Name)
	}
	return !slices.ContainsFunc(holders, func(h exclusive.Holder) bool { return h.IsOwn && h.Type == record.Type })
}

func (o *otherClusters) isApex(name string) bool { return isApex(o.views, o.snapshot.Zoning, name) }

func (o *otherClusters) holdersOf(title tenancy.Title) (holders []exclusive.Holder) {
	for _, v := range o.views.All {
		if !v.Local { // other clusters cannot see it, so it gives this one no name
			holders = append(holders, o.snapshot.Holders(v, title.Name())...)
		}
	}
	return slices.DeleteFunc(holders, func(h exclusive.Holder) bool { return tenancy.TitlesOf(h.Name, h.Type, o.isApex)[0] != title })
}

// checkOwnerIsReadable returns an error if no cluster seems to have a name, but a zone that could show its owner cannot be read.
func (o *otherClusters) checkOwnerIsReadable(host string, holders []exclusive.Holder) error {
	if len(holders) > 0 {
		return nil
	}
	for _, v := range o.views.All {
		zone, _ := o.snapshot.Zoning.ZoneOf(v, host)
		if at := v.In(zone); o.snapshot.Zoning.Of[at].IsUnreadable() || o.outdated[at] != nil {
			return fmt.Errorf("%w in view %s, so it waits until zone %s can be read there", errOwnerUnknown, v.Name, zone)
		}
	}
	return nil
}

// owns reports whether another cluster owns an existing record. o may be nil.
func (o *otherClusters) owns(v *zones.View, key backend.Key) bool {
	return o != nil && o.snapshot.OwnerOf(v, key).State == zones.Other
}

// noteOccupied remembers the records of the holders and their ownership records, which are obstacles.
func (o *otherClusters) noteOccupied(holders []exclusive.Holder) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, h := range holders {
		v := o.views.ByName[h.View]
		ownershipRecord := backend.Key{Name: h.Text, Type: endpoint.RecordTypeTXT}
		o.occupied[v.Record(ownershipRecord)] = true
		if h.Type != "" { // the holder of a shared name has no type
			o.occupied[v.Record(backend.Key{Name: h.Name, Type: h.Type})] = true
		}
	}
}

// occupiedRecords returns the records that noteOccupied has remembered. o may be nil.
func (o *otherClusters) occupiedRecords() map[zones.ViewRecord]bool {
	if o == nil {
		return nil
	}
	return o.occupied
}

func (o *otherClusters) noteRequested(h exclusive.Holder) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.isRequested[o.views.ByName[h.View].Record(h.Key)] = true
}

func (o *otherClusters) noteContested(record exclusive.Record, object string, rival exclusive.Holder) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.contested[hostKey{record.View, record.Name}] = contest{
		object, fmt.Sprintf("%s. Remove the name from one of the two clusters", rival), o.views.ByName[rival.View].Record(rival.Key),
	}
}

// addTo adds the findings to the result of an Adjust, and logs the names that were not contested in the last one. o may be nil.
func (o *otherClusters) addTo(ctx context.Context, log *slog.Logger, r, last *result) {
	if o == nil {
		return
	}
	// During a migration, the rival is this cluster's second external-dns. The state in its view says how to take its records over.
	maps.DeleteFunc(o.contested, func(_ hostKey, c contest) bool { return o.isPreview && o.isRequested[c.rival] })
	r.contested = o.contested
	logged := 0
	for at, c := range o.contested {
		if why := c.warning; last.contested[at].warning != why && logged < maxLogLines {
			logged++
			log.WarnContext(ctx, "a name stays published, although another cluster has it, too", "view", at.view, "name", at.name, "reason", why)
		}
	}
}

// contestedProblems returns a problem for each view with published names that other clusters have, too.
func (r *result) contestedProblems() (all []problem.Problem) {
	byView := map[string][]string{}
	for name, c := range r.contested {
		byView[name.view] = append(byView[name.view], c.warning)
	}
	for view, warnings := range byView {
		message := fmt.Sprintf("other clusters have names that this one publishes (%d). For example, %s", len(warnings), slices.Min(warnings))
		all = append(all, problem.Problem{Kind: problem.NamesContested, View: view, Message: message})
	}
	return all
}
