package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/command/internal/owners"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view/apex"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// checkOwners reports who owns the existing records.
func (z *zone) checkOwners(ctx context.Context) {
	registry := ownership.New(z.file.ExternalDNS)
	if !registry.UsesTXTRecords() {
		z.add(skipped, "owners", "the registry "+z.file.ExternalDNS.Registry+" has no ownership records", "")
		return
	}
	ownID := registry.Owner()
	all := owners.Of(z.records, registry)
	if doubt := ownership.DoubtfulID(ownID); doubt != "" {
		z.add(warning, "owners", doubt, "")
	}

	shared := share.ReadZone(z.zone, z.records, registry, nil)
	installations := shared.Installations()
	names := namesByOwner(all, shared, installations)

	knowsAllOwners := z.checkEncryption(registry)
	if knowsAllOwners {
		z.checkUnowned(registry)
		z.checkOtherFamily(all, ownID)
	}
	if knowsAllOwners || len(names[ownID]) > 0 {
		z.add(passed, "owners", fmt.Sprintf("this cluster (%q) has %s%s", ownID, describe(names[ownID]), lastSeen(installations[ownID])), "")
	}
	ownRecords := slices.DeleteFunc(all, func(o owners.Owned) bool { return o.Owner != ownID })
	z.checkPrefixes(ownRecords)
	z.checkPlainText(ownRecords, registry)
	if z.cluster != nil {
		z.checkHeartbeat(ctx, installations[ownID], names[ownID])
		z.checkObjectsExist(ownRecords, registry)
	}

	for _, owner := range slices.Sorted(maps.Keys(names)) {
		switch owner {
		case ownID: // reported above
		case share.Owner:
			z.add(passed, "owners", "several clusters share "+describe(names[owner]), "")
		default:
			unshared := slices.DeleteFunc(slices.Clone(names[owner]), func(host string) bool { return shared.Names[host] != nil })
			z.checkOtherOwner(owner, installations[owner], names[owner], z.requested(unshared))
		}
	}
}

// namesByOwner returns the names that each owner ID owns or shares.
func namesByOwner(all []owners.Owned, shared *share.Zone, installations map[string]share.Installation) map[string][]string {
	names := map[string][]string{}
	for owner, installation := range installations {
		if installation.PresenceAt(time.Now()) != share.Gone {
			names[owner] = nil // a present owner is reported even without names
		}
	}
	for _, o := range all {
		names[o.Owner] = append(names[o.Owner], o.Record.Name)
	}
	for host, name := range shared.Names {
		for _, c := range name.Clusters {
			names[c.Cluster] = append(names[c.Cluster], host)
		}
	}
	return names
}

// checkUnowned reports requested names whose addresses have no ownership record.
func (z *zone) checkUnowned(registry ownership.Registry) {
	requested := z.requested(owners.Unowned(z.View, z.zone, z.records, registry))
	z.markExplained(requested...)
	if i := slices.Index(requested, z.zone); i >= 0 && apex.CannotOwn(registry, z.zone, z.allZones) {
		z.addAbout([]string{z.zone}, "this cluster requests "+z.zone+", whose records have no ownership record, and are never updated. "+
			"With the current prefix, that record would be outside the zone",
			"unless another program manages the name, "+apex.PrefixAdvice+", and then run `spokedns takeover`")
		requested = slices.Delete(requested, i, i+1)
	}
	if len(requested) > 0 {
		z.addAbout(requested, "this cluster requests "+describe(requested)+", whose records have no ownership record, and are never updated",
			"unless another program manages them, run `spokedns takeover`")
	}
}

// addAbout adds a warning about the owners of some hosts.
func (z *zone) addAbout(hosts []string, message, fix string) {
	z.add(warning, "owners", message, fix)
	z.Checks[len(z.Checks)-1].Hosts = hosts
}

// checkOtherFamily reports addresses without an owner at this cluster's names. Clients get them, too.
func (z *zone) checkOtherFamily(all []owners.Owned, ownID string) {
	hasOwner, isOwnName := map[backend.Key]bool{}, map[string]bool{}
	for _, o := range all {
		hasOwner[o.Record.Key] = true
		if o.Owner == ownID && zones.IsAddressOrCNAME(o.Record.Type) {
			isOwnName[o.Record.Name] = true
		}
	}
	found := finding.Summary{}
	for _, r := range z.records {
		isPlainAddress := zones.IsAddressOrCNAME(r.Type) && r.SetID == "" && r.Attrs == nil
		if isPlainAddress && isOwnName[r.Name] && !hasOwner[r.Key] {
			found.Add(r.Name, "clients also get an "+r.Type+" record that has no owner, and is never updated")
		}
	}
	z.addAll(warning, "owners", found,
		"unless it is intended, delete it, or give the target an address of that family, and run `spokedns takeover`")
}

// checkEncryption warns of ownership records that the webhook cannot decrypt. It returns true if there are none.
func (z *zone) checkEncryption(registry ownership.Registry) bool {
	var hosts []string
	for _, r := range z.records {
		isEncrypted := r.Type == endpoint.RecordTypeTXT && slices.ContainsFunc(r.Values, ownership.Sealed)
		if !isEncrypted || registry.OwnerOf(r.Type, r.Values) != "" {
			continue
		}
		describedHosts := registry.NotedAt(r.Name)
		for host := range describedHosts {
			hosts = append(hosts, host)
			break // the first candidate is enough for the message
		}
	}
	switch {
	case len(hosts) == 0:
		return true
	case registry.HasKey():
		z.add(warning, "owners", "the ownership records of "+describe(hosts)+", are encrypted with another key, so their owner is unknown",
			"use the same key in all clusters of a zone")
	default:
		z.add(warning, "owners", "the ownership records of "+describe(hosts)+", are encrypted, and the webhook has no key. It holds a name "+
			"that two namespaces request, and cannot tell the names of other clusters from its own",
			"set webhook.externalDNS.txtEncryptSecret in the chart, or EXTERNAL_DNS_TXT_ENCRYPT_AES_KEY for the webhook")
	}
	return false
}

// checkPrefixes reports this cluster's ownership records that its external-dns does not find.
func (z *zone) checkPrefixes(own []owners.Owned) {
	hasExpectedPrefix := map[*backend.RRset]bool{} // by record and by ownership record, because each can match several of the other
	for _, o := range own {
		if !o.OtherPrefix {
			hasExpectedPrefix[o.Record], hasExpectedPrefix[o.Text] = true, true
		}
	}
	hidden := map[string][]string{} // by affix
	for _, o := range own {
		if !hasExpectedPrefix[o.Record] && !hasExpectedPrefix[o.Text] {
			hidden[o.Affix.String()] = append(hidden[o.Affix.String()], o.Record.Name)
		}
	}
	for _, affix := range slices.Sorted(maps.Keys(hidden)) {
		z.add(failed, "owners", fmt.Sprintf("external-dns does not find its ownership records with %s, for %s", affix, describe(hidden[affix])),
			"set that as --txt-prefix, --txt-suffix or --txt-wildcard-replacement (in the chart: webhook.externalDNS.txtPrefix and so on), "+
				"or run `spokedns takeover`")
	}
}

// checkPlainText reports this cluster's ownership records that are not encrypted, although there is a key.
func (z *zone) checkPlainText(own []owners.Owned, registry ownership.Registry) {
	var hosts []string
	for _, o := range own {
		isReadableWithoutKey := ownership.Noted(o.Text.Type, o.Text.Values)
		if registry.HasKey() && isReadableWithoutKey {
			hosts = append(hosts, o.Record.Name)
		}
	}
	if len(hosts) > 0 {
		z.add(warning, "owners", "the ownership records of "+describe(hosts)+", are not encrypted yet",
			"change the ttl of the view or of their objects by a second, so that external-dns writes them again")
	}
}

const copiedIDFix = "give each cluster its own owner ID (in the chart: webhook.externalDNS.txtOwnerId). " +
	"If this cluster replaces that one, "

// checkHeartbeat checks whether the heartbeat of this owner ID is current, and is this cluster's.
func (z *zone) checkHeartbeat(ctx context.Context, installation share.Installation, names []string) {
	isEnabled := z.file.WritesHeartbeat()
	exists := installation.Record() != nil
	if !exists && !isEnabled {
		return
	}
	cluster, err := z.cluster.ClusterID(ctx)
	isOfOtherCluster := err == nil && exists && cluster != installation.Cluster
	isCurrent := exists && installation.PresenceAt(time.Now()) == share.Running
	switch {
	case err != nil && !exists && z.file.Heartbeat == nil:
		z.add(warning, "owners", err.Error(), "allow that. Until then, a cluster with a copied owner ID can delete this one's names")
	case err != nil && isEnabled:
		z.add(failed, "owners", err.Error(), "allow that. Until then, the webhook writes no heartbeat, and may not delete names")
	case isOfOtherCluster:
		z.add(warning, "owners",
			fmt.Sprintf("the heartbeat of owner ID %q is that of another cluster, so this one only deletes what it has created",
				installation.Owner),
			copiedIDFix+"run `spokedns confirm`, or wait an hour")
	case !isEnabled:
		z.add(warning, "owners", "heartbeat is off, but this owner ID still has one, so other clusters will report it as silent",
			"unless another cluster has the same ID, delete "+installation.Record().String())
	case len(names) > 0 && !exists: // narrow permissions are no fault, and the running webhook reports any other cause
		z.add(skipped, "owners", "this cluster has no heartbeat here, so one with a copied owner ID could delete its names. "+
			"The webhook writes one if it may create TXT records named _clusters._*", "")
	case len(names) > 0 && !isCurrent:
		z.add(warning, "owners", "this cluster has no current heartbeat here, so other clusters can take over its names",
			"check that the webhook runs, and that it may write TXT records named _clusters._* in the zone, or in a domain with all its names")
	}
}

// checkObjectsExist warns if the records of this owner ID seem to be those of another cluster.
func (z *zone) checkObjectsExist(own []owners.Owned, registry ownership.Registry) {
	if missing := z.missingObjects(own, registry); len(missing) > 0 {
		z.add(warning, "owners", fmt.Sprintf("none of the objects for which owner ID %q has published names exists here, such as %s. "+
			"If another cluster has the same ID, this one can delete its names", registry.Owner(), slices.Min(missing)),
			"unless these objects were just deleted, "+copiedIDFix+"restore the objects first")
	}
}

// missingObjects returns the objects in some ownership records, if none of them exists in this cluster. Unwatched kinds do not count.
func (z *zone) missingObjects(owned []owners.Owned, registry ownership.Registry) (missing []string) {
	objects := z.cluster.Watcher().Snapshot()
	for _, o := range owned {
		for _, value := range o.Text.Values {
			labels := ownership.Labels(registry.Decrypt(value))
			ref, isNamed := claim.ParseRef(labels[endpoint.ResourceLabelKey])
			isWatched, _ := objects.Watched(ref.Kind)
			if !isNamed || !isWatched {
				continue
			}
			if objects.ByRef(ref) != nil {
				return nil
			}
			missing = append(missing, ref.String())
		}
	}
	return missing
}

// checkOtherOwner reports another owner ID. requested are those of its names that objects here request.
func (z *zone) checkOtherOwner(owner string, installation share.Installation, names, requested []string) {
	summary := fmt.Sprintf("owner %q has %s%s", owner, describe(names), lastSeen(installation))
	blockedNames := ". Objects here request " + describe(requested) + ", which this cluster will never update"
	command := "spokedns takeover --from-owner=" + shell.Quote(owner)
	switch presence := installation.PresenceAt(time.Now()); {
	case presence == share.Gone:
		z.add(warning, "owners", summary+". It has been silent for more than a day, and whoever gets its addresses next can answer for its names",
			"if its cluster was removed, use `"+command+" --delete-unrequested`")
	case len(requested) > 0 && presence == share.Running:
		z.add(warning, "owners", summary+blockedNames, "remove these names from one of the two clusters")
	case len(requested) > 0:
		z.add(warning, "owners", summary+blockedNames, "if that external-dns no longer runs, use `"+command+"`")
	case presence == share.Late:
		z.add(warning, "owners", summary+". Its heartbeat is late", "check the webhook of that cluster")
	case presence == share.Unknown:
		z.add(passed, "owners", summary+". It writes no heartbeat, so it is unknown whether it still runs (docs/several-clusters.md)", "")
	default:
		z.add(passed, "owners", summary, "")
	}
}

// lastSeen describes the last heartbeat of an installation, as the end of a sentence.
func lastSeen(installation share.Installation) string {
	switch {
	case installation.LastSeen.IsZero():
		return ""
	case installation.Version == "":
		return "; last seen " + zones.Stamp(installation.LastSeen)
	}
	return fmt.Sprintf("; version %q, last seen %s", installation.Version, zones.Stamp(installation.LastSeen))
}

// requested returns the subset of hosts that objects or the configuration request in this view.
func (z *zone) requested(hosts []string) []string {
	rules := z.rules.InParts(policy.Facts{})
	if z.cluster != nil {
		rules = z.cluster.Current().Provider().Rules()
	}
	selected := z.View.NameFilter()
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return !selected.Match(host) || !rules.IsRequested(z.view, host) })
}

// describe returns the number of different names, and an example.
func describe(names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) == 0 {
		return "no names"
	}
	return preview.Counted(len(names), "name", "names") + ", such as " + names[0]
}
