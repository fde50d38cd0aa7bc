package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// checkOwners reports who owns the existing records.
func (z *zone) checkOwners() {
	registry := ownership.New(z.Config.ExternalDNS)
	if !registry.UsesTXTRecords() {
		var hosts []string // doctor writes its test record below one of them
		for _, r := range z.records {
			if z.isRequested(r.Name) {
				hosts = append(hosts, r.Name)
			}
		}
		z.add(Skipped, "owners", "the registry "+z.Config.ExternalDNS.Registry+" has no ownership records", "", hosts...)
		return
	}
	all := view.OwnersOf(z.content, z.Snapshot)
	knowsAllOwners := z.checkOwnershipRecords(registry)
	if knowsAllOwners {
		z.checkUnowned()
		if !slices.ContainsFunc(all, func(o view.Owner) bool { return o.Own }) {
			all = append(all, view.Owner{ID: registry.Owner(), Own: true})
		}
	}

	for _, o := range all {
		summary := fmt.Sprintf("owner %q has %s", o.ID, describeOwner(o))
		switch {
		case o.Names == 0 && !knowsAllOwners && o.State != view.OwnerLate: // the unreadable records may be its own
		case o.Own:
			z.add(Passed, "owners", fmt.Sprintf("this cluster (%q) has %s", o.ID, describeOwner(o)), "")
		case o.State == view.OwnerSilent: // that is a problem
		case o.State == view.OwnerLate:
			z.add(Warning, "owners", summary+". Its heartbeat is late", "check the webhook of that cluster")
		case o.State == view.OwnerUnknown:
			z.add(Passed, "owners", summary+". It writes no heartbeat, so it is unknown whether it still runs (docs/several-clusters.md)", "")
		default:
			z.add(Passed, "owners", summary, "")
		}
	}
	if shared := z.content.Shared.Names; len(shared) > 0 {
		z.add(Passed, "owners", "several clusters share "+describe(slices.Collect(maps.Keys(shared))), "")
	}
	isReported := z.NotReady != "" || z.has(problem.HeartbeatFailed) || z.has(problem.OwnerIDInUse)
	if z.Cluster != nil && z.content.View.HasHeartbeats() && !isReported {
		z.checkHeartbeat(z.content.Shared.Installations()[registry.Owner()], z.Snapshot.NamesByOwner(z.content)[registry.Owner()] > 0)
	}
}

// describeOwner returns the number of an owner's names, and its last heartbeat.
func describeOwner(o view.Owner) string {
	text := cmp.Or(map[int]string{0: "no names", 1: "1 name"}[o.Names], fmt.Sprint(o.Names, " names"))
	if !o.LastSeen.IsZero() {
		text += fmt.Sprintf("; version %q, last seen %s", o.Version, zones.Stamp(o.LastSeen))
	}
	return text
}

// checkUnowned reports the addresses that external-dns does not own, and has not tried to change: at names that it does not request yet,
// and beside its own addresses of the other family.
func (z *zone) checkUnowned() {
	isOwnName, owners := map[string]bool{}, map[*backend.RRset]zones.Owner{}
	for i := range z.content.RRsets {
		r := &z.content.RRsets[i]
		if !zones.IsAddressOrCNAME(r.Type) || z.content.Shared.Names[r.Name] != nil || z.isTaken[r.Name] {
			continue
		}
		if owner := z.Snapshot.OwnerOf(z.content.View, r.Key); owner.State.MayBeOurs() {
			isOwnName[r.Name] = true
		} else {
			owners[r] = owner
		}
	}

	otherFamily, hostsByOwner, ownerOf := finding.Summary{}, map[string][]string{}, map[string]zones.Owner{}
	for r, owner := range owners {
		switch isPlain := r.SetID == "" && r.Attrs == nil; {
		case isOwnName[r.Name] && isPlain && owner.ID == "":
			otherFamily.Add(r.Name, "clients also get an "+r.Type+" record that has no owner, and is never updated")
		case !isOwnName[r.Name] && z.isRequested(r.Name) && (z.Manages == nil || z.Manages(r.Name, r.Type)):
			hostsByOwner[owner.ID], ownerOf[r.Name] = append(hostsByOwner[owner.ID], r.Name), owner
		}
	}
	z.warnOf("owners", otherFamily,
		"unless it is intended, delete it, or give the target an address of that family, and run `spokedns takeover`")
	for _, id := range slices.Sorted(maps.Keys(hostsByOwner)) {
		hosts := hostsByOwner[id]
		first := slices.Min(hosts)
		why := view.WhyNotOwned(z.content.View, ownerOf[first].Record, hosts)
		z.add(Warning, "owners", describe(hosts)+": "+status.LeftAlone.Text()+": "+why, adviceToExplain(first), hosts...)
	}
}

// checkOwnershipRecords reports those that the webhook cannot decrypt, and mistakes in its own. It returns true if it can read all.
func (z *zone) checkOwnershipRecords(registry ownership.Registry) bool {
	var unreadable, plain, objects []string
	for _, r := range z.records {
		if r.Type != endpoint.RecordTypeTXT {
			continue
		}
		host := r.Name
		for described := range registry.NotedAt(r.Name) {
			host = described // the first candidate is enough for the message
			break
		}
		switch owner := registry.OwnerOf(r.Type, r.Values); {
		case owner == "" && host != r.Name && slices.ContainsFunc(r.Values, ownership.Sealed):
			unreadable = append(unreadable, host)
		case owner == registry.Owner():
			objects = append(objects, ownership.Labels(registry.Decrypt(r.Values[0]))[endpoint.ResourceLabelKey])
			if registry.HasKey() && ownership.Noted(r.Type, r.Values) {
				plain = append(plain, host)
			}
		}
	}

	warn := func(hosts []string, what, fix string) {
		if len(hosts) > 0 {
			z.add(Warning, "owners", "the ownership records of "+describe(hosts)+", are "+what, fix)
		}
	}
	if registry.HasKey() {
		warn(unreadable, "encrypted with another key, so their owner is unknown", "use the same key in all clusters of a zone")
	} else {
		warn(unreadable, "encrypted, and the webhook has no key. It holds a name that two namespaces request, "+
			"and cannot tell the names of other clusters from its own",
			"set webhook.externalDNS.txtEncryptSecret in the chart, or EXTERNAL_DNS_TXT_ENCRYPT_AES_KEY for the webhook")
	}
	warn(plain, "not encrypted yet", "change the ttl of the view or of their objects by a second, so that external-dns writes them again")
	z.checkObjectsExist(registry.Owner(), objects)
	return len(unreadable) == 0
}

const copiedIDFix = "give each cluster its own owner ID (in the chart: webhook.externalDNS.txtOwnerId). " +
	"If this cluster replaces that one, "

// checkObjectsExist warns if none of the objects in this cluster's ownership records exists, because those may be another cluster's. A
// running webhook has then blocked their deletion, or knows why they are gone.
func (z *zone) checkObjectsExist(owner string, objects []string) {
	if z.Cluster == nil || !z.RunsOnCopies && z.HasSynchronized() {
		return
	}
	var missing []string
	for _, object := range objects {
		ref, isNamed := claim.ParseRef(object)
		if isWatched, _ := z.Facts.Watched(ref.Kind); !isNamed || !isWatched {
			continue
		}
		if z.Facts.ByRef(ref) != nil {
			return
		}
		missing = append(missing, object)
	}
	if len(missing) > 0 {
		z.add(Warning, "owners", fmt.Sprintf("none of the objects for which owner ID %q has published names exists here, such as %s. "+
			"If another cluster has the same ID, this one can delete its names", owner, slices.Min(missing)),
			"unless these objects were just deleted, "+copiedIDFix+"restore the objects first")
	}
}

// checkHeartbeat checks whether the heartbeat of this owner ID is current, and is this cluster's.
func (z *zone) checkHeartbeat(own share.Installation, hasNames bool) {
	isEnabled, exists, err := z.Config.WritesHeartbeat(), own.Record() != nil, z.Cluster.IDError
	switch {
	case !exists && !isEnabled:
	case err != nil && !exists && z.Config.Heartbeat == nil:
		z.add(Warning, "owners", err.Error(), "allow that. Until then, a cluster with a copied owner ID can delete this one's names")
	case err != nil && isEnabled:
		z.add(Failed, "owners", err.Error(), "allow that. Until then, the webhook writes no heartbeat, and may not delete names")
	case err == nil && exists && z.Cluster.ID != own.Cluster:
		z.add(Warning, "owners",
			fmt.Sprintf("the heartbeat of owner ID %q is that of another cluster, so this one only deletes what it has created", own.Owner),
			copiedIDFix+"run `spokedns confirm`, or wait an hour")
	case !isEnabled:
		z.add(Warning, "owners", "heartbeat is off, but this owner ID still has one, so other clusters will report it as silent",
			"unless another cluster has the same ID, delete "+own.Record().String())
	case hasNames && !exists: // narrow permissions are no fault, and any other cause is a problem
		z.add(Skipped, "owners", "this cluster has no heartbeat here, so one with a copied owner ID could delete its names. "+
			"The webhook writes one if it may create TXT records named _clusters._*", "")
	case hasNames && own.PresenceAt(z.Now) != share.Running:
		z.add(Warning, "owners", "this cluster has no current heartbeat here, so other clusters can take over its names",
			"check that the webhook runs, and that it may write TXT records named _clusters._* in the zone, or in a domain with all its names")
	}
}
