package controller

import (
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
	"github.com/spokedns/spokedns/zonecontroller/internal/limit"
)

// Many names only go if somebody meant it. Package limit decides that. A blocked record is the published version of an absent DNSRecord,
// as after a restore, so no DNSRecord needs a finalizer.

// confirmDeletion is the annotation of a DNSZone with which a user gives up the blocked records.
const confirmDeletion = v1alpha1.Group + "/confirm-deletion"

// limitDeletions forgets the published versions of the DNSRecords that have left the zone, unless the limit blocks that, or their
// host is changing hands. It returns the problem for the zone's status.
func (r *reconciliation) limitDeletions(left checkpoint.Records, children content.Below) []readiness {
	owners := r.state.owners
	in := limit.Input{Confirmed: r.zone.Annotations[confirmDeletion], Now: r.now}
	awaited, lost := r.awaitedAmong(left, children), maps.Clone(left)
	if owners.limit.ID == "" { // a wait must not end a block
		for id := range awaited {
			delete(lost, id)
		}
	}
	if len(lost) > 0 {
		in.Requested, in.Unrequested = r.splitByRequest(lost, children)
	}
	owners.limit = owners.limit.Next(in)
	r.kept.deleted = checkpoint.Records{}
	for id, set := range left {
		if owners.limit.Held[set.Key] {
			r.kept.absent[id] = true
			continue
		}
		r.kept.deleted[id] = set
		if _, stays := awaited[id]; !stays {
			delete(owners.versions, id)
		}
	}
	if len(owners.limit.Held) == 0 {
		return nil
	}
	command := fmt.Sprintf("kubectl -n %s annotate --overwrite dnszone %s %s=%s",
		shell.Quote(r.zone.Namespace), shell.Quote(r.zone.Name), confirmDeletion, owners.limit.ID)
	r.Events.zone(r.zone, EventBlocked, "the zone would lose most of its records: restore their DNSRecords, or run `%s`", command)
	return []readiness{{reason: ReasonDeletionBlocked, message: fmt.Sprintf(
		"the zone would lose most of its records, so record sets without a DNSRecord stay (%d), such as %s. "+
			"Restore their DNSRecords, or delete them with `%s`",
		len(owners.limit.Held), slices.MinFunc(slices.Collect(maps.Keys(owners.limit.Held)), content.CompareKeys), command,
	)}}
}

// splitByRequest returns the published RRsets that stay, and those that clients would lose. They lose none that another DNSRecord
// replaces, or that a child zone hides.
func (r *reconciliation) splitByRequest(left checkpoint.Records, children content.Below) (requested, unrequested limit.Keys) {
	requested, unrequested = limit.Keys{}, limit.Keys{}
	for id, set := range r.state.owners.versions {
		if _, hasLeft := left[id]; !hasLeft && limit.Counts(set.Key) {
			requested[set.Key] = true
		}
	}
	wanted, _ := content.History{}.Records(r.zone, r.records)
	wantedTypes := map[string][]string{} // by name
	for _, set := range wanted.Sets {
		wantedTypes[set.Name] = append(wantedTypes[set.Name], set.Type)
	}
	hidden := children.Hide(r.state.name, slices.Collect(maps.Values(left)))
	for _, set := range left {
		replaces := func(typ string) bool { return content.Displaces(typ, set.Type) }
		switch {
		case !limit.Counts(set.Key) || hidden[set.Key] != nil:
		case requested[set.Key] || slices.ContainsFunc(wantedTypes[set.Name], replaces):
			requested[set.Key] = true
		default:
			unrequested[set.Key] = true
		}
	}
	return requested, unrequested
}

// losesManyTo reports whether a DNSZone that takes over the zone would get around the limit.
func (o *ownership) losesManyTo(next *successor) bool {
	published := limit.Keys{}
	for _, set := range o.versions {
		if limit.Counts(set.Key) {
			published[set.Key] = true
		}
	}
	lost := slices.DeleteFunc(slices.Collect(maps.Keys(published)), next.requested.has)
	isHeld := func(key backend.Key) bool { return o.limit.Held[key] || o.limit.ID != "" && o.limit.Held == nil }
	return limit.Exceeds(len(lost), len(published)) || slices.ContainsFunc(lost, isHeld)
}

// blocksNamespace reports whether blocked or recalled records would keep a deleted namespace from going. The controller cannot read
// namespaces, but the API server tells it when it refuses an Event there.
func (r *reconciliation) blocksNamespace(ctx context.Context) bool {
	if r.state.owners.limit.ID == "" && len(r.recalled) == 0 {
		return false
	}
	event := &unstructured.Unstructured{}
	event.SetAPIVersion("events.k8s.io/v1")
	event.SetKind("Event")
	event.SetNamespace(r.zone.Namespace)
	event.SetGenerateName("spokedns-")
	return apierrors.HasStatusCause(r.client.Create(ctx, event, client.DryRunAll), corev1.NamespaceTerminatingCause)
}
