package adoption

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/view"
)

// Name is a name with records that external-dns does not own. external-dns takes ownership of it only if an object requests the name, and
// no ownership record has another owner, whatever its prefix or suffix.
type Name struct {
	View, Host string
	Left       string               // why external-dns must not take ownership; "" if it can
	Records    []*endpoint.Endpoint // the existing records to take ownership of, without their values
	Kept       []view.Record        // the addresses of the other family, which stay without an owner

	claims []claim.Ref
}

// Zones contains the records of all views, as external-dns receives them.
type Zones struct {
	viewOf           func(setID string) string
	recordTypes      map[viewHost][]string // the types of the records
	owners           map[viewHost][]owner
	ownershipRecords map[endpoint.EndpointKey]*endpoint.Endpoint
}

type viewHost struct{ view, host string }

// owner is the content of an ownership record.
type owner struct {
	record string // the name of the ownership record
	id     string // the owner ID; "" if the ownership record is encrypted
	object string // the object that requested the record
}

// Read indexes the records that external-dns receives. viewOf returns the view of a set identifier.
func Read(records []*endpoint.Endpoint, viewOf func(setID string) string) *Zones {
	z := &Zones{
		viewOf:           viewOf,
		recordTypes:      map[viewHost][]string{},
		owners:           map[viewHost][]owner{},
		ownershipRecords: map[endpoint.EndpointKey]*endpoint.Endpoint{},
	}
	owners := map[*endpoint.Endpoint]owner{}
	for _, e := range records {
		if o, ok := ownerOf(e); ok {
			owners[e] = o
			if isEncrypted := o.id == ""; !isEncrypted {
				z.ownershipRecords[e.Key()] = e
			}
			continue
		}
		name := viewHost{viewOf(e.SetIdentifier), e.DNSName}
		z.recordTypes[name] = append(z.recordTypes[name], e.RecordType)
	}
	for e, o := range owners {
		v := viewOf(e.SetIdentifier)
		for _, host := range z.hostsOf(v, e.DNSName) {
			z.owners[viewHost{v, host}] = append(z.owners[viewHost{v, host}], o)
		}
	}
	return z
}

// ownerOf parses an ownership record. ok is false if e is not one.
func ownerOf(e *endpoint.Endpoint) (o owner, ok bool) {
	if e.RecordType != endpoint.RecordTypeTXT {
		return owner{}, false
	}
	o.record = e.DNSName
	isEncrypted := false
	for _, value := range e.Targets {
		text := backend.Text(value)
		if labels := ownership.Labels(text); labels != nil {
			o.id, o.object = labels[endpoint.OwnerLabelKey], labels[endpoint.ResourceLabelKey]
			return o, true
		}
		isEncrypted = isEncrypted || ownership.Sealed(text)
	}
	return o, isEncrypted
}

// hostsOf returns the hosts in a view that an ownership record may describe. Its owner's --txt-prefix and --txt-suffix are unknown.
func (z *Zones) hostsOf(viewName, recordName string) (hosts []string) {
	for host := range ownership.Records(recordName) {
		hosts = append(hosts, host)
	}

	// With a suffix, another wildcard replacement, or before v0.12, the host can only be guessed. The longest existing one is chosen:
	// a-www-api describes www-api if that exists, and otherwise www with the suffix -api.
	longest := ""
	for _, host := range possibleHosts(recordName) {
		isLonger := len(strings.TrimPrefix(host, "*")) > len(strings.TrimPrefix(longest, "*"))
		if isLonger && z.recordTypes[viewHost{viewName, host}] != nil {
			longest = host
		}
	}
	if longest != "" {
		hosts = append(hosts, longest)
	}
	return hosts
}

// possibleHosts returns the guesses for the host of an ownership record. Each separator in its name may end a prefix, end the replacement
// of a wildcard, or begin a suffix.
func possibleHosts(recordName string) (hosts []string) {
	for i := range len(recordName) {
		if !strings.ContainsRune("-._", rune(recordName[i])) {
			continue
		}
		hosts = append(hosts, recordName[i+1:]) // x-www.example.org → www.example.org
		if recordName[i] == '.' {
			hosts = append(hosts, "*"+recordName[i:]) // a-any.example.org → *.example.org
		}
		hosts = append(hosts, withoutSuffix(recordName, i)...) // a-www-blue.example.org → www.example.org
	}
	return hosts
}

// withoutSuffix returns the hosts that remain if a suffix begins at an index. A suffix follows the host's first label, and may have dots.
func withoutSuffix(recordName string, suffixStart int) (hosts []string) {
	firstLabel, _, _ := strings.Cut(recordName, ".")
	if suffixStart > len(firstLabel) {
		return nil
	}
	hostStarts := []int{0}
	if recordType, _, mayHaveType := strings.Cut(firstLabel, "-"); mayHaveType {
		hostStarts = append(hostStarts, len(recordType+"-"))
	}
	for _, hostStart := range hostStarts {
		if hostStart >= suffixStart {
			continue
		}
		for suffixEnd := suffixStart; suffixEnd < len(recordName); suffixEnd++ {
			if recordName[suffixEnd] == '.' {
				hosts = append(hosts, recordName[hostStart:suffixStart]+recordName[suffixEnd:])
			}
		}
	}
	return hosts
}

// Names returns the names that objects request and that have records that external-dns does not own. from is another owner ID
// whose records may be taken, because its cluster no longer exists.
func (z *Zones) Names(names []view.Name, unowned []*endpoint.Endpoint, own, from string) (all []Name) {
	records := map[viewHost][]*endpoint.Endpoint{}
	for _, e := range unowned {
		key := viewHost{z.viewOf(e.SetIdentifier), e.DNSName}
		records[key] = append(records[key], e)
	}
	for _, n := range names {
		key := viewHost{n.View, n.Host}
		isRequested := len(n.Claims) > 0 || n.Decision != "" // only external-dns knows names from templates, and objects of other kinds
		needsOwner := len(records[key]) > 0
		switch {
		case n.State == view.Held && needsOwner: // it is unknown what external-dns would do with its records
			all = append(all, Name{View: n.View, Host: n.Host, Left: n.Why + ". Run takeover when the name is no longer held"})
		case n.State == view.LeftAlone && !needsOwner:
			all = append(all, Name{View: n.View, Host: n.Host, Left: n.Why})
		}
		if !isRequested || !needsOwner || !wantsToPublish(n.State) {
			continue
		}
		found := Name{View: n.View, Host: n.Host, Records: records[key], claims: slices.Concat(n.Claims, labeledObjects(records[key]))}
		found.Left = z.Left(found, own, from)
		found.Kept = slices.DeleteFunc(slices.Clone(n.Records), func(r view.Record) bool {
			isTaken := slices.ContainsFunc(found.Records, func(e *endpoint.Endpoint) bool { return e.RecordType == r.Type })
			return isTaken || r.Owner != "" || !zones.IsAddressOrCNAME(r.Type)
		})
		all = append(all, found)
	}
	return all
}

func labeledObjects(records []*endpoint.Endpoint) (objects []claim.Ref) {
	for _, e := range records {
		if ref, ok := claim.ParseRef(e.Labels[endpoint.ResourceLabelKey]); ok {
			objects = append(objects, ref)
		}
	}
	return objects
}

// Owners returns the owner IDs in the ownership records of a host.
func (z *Zones) Owners(view, host string) (ids []string) {
	for _, o := range z.owners[viewHost{view, host}] {
		ids = append(ids, o.id)
	}
	return ids
}

// Left returns why external-dns must not take ownership of a name, or "" if it can.
func (z *Zones) Left(n Name, own, from string) (why string) {
	for _, o := range z.owners[viewHost{n.View, n.Host}] {
		isFormerOwner := from != "" && o.id == from
		if !isFormerOwner {
			why = cmp.Or(why, o.whyKept(n.claims, own))
		}
	}
	return why
}

// whyKept returns why external-dns must not take ownership from this owner, or "" if the owner is external-dns itself, with another prefix.
func (o owner) whyKept(claims []claim.Ref, own string) string {
	switch {
	case o.id == "":
		return "its ownership record " + o.record + " is encrypted"
	case o.id != own:
		return "external-dns does not own it: its owner ID is " + o.id
	case o.object != "" && !slices.ContainsFunc(claims, func(c claim.Ref) bool { return c.String() == o.object }):
		return "another external-dns instance with the same owner ID created the record for " + o.object
	}
	return ""
}

// Changes returns the changes that create the given ownership records. If another owner has an ownership record with the same name, its
// value is replaced, and all other values are kept.
func (z *Zones) Changes(ownershipRecords []*endpoint.Endpoint) *plan.Changes {
	changes := &plan.Changes{}
	for _, record := range ownershipRecords {
		old := z.ownershipRecords[record.Key()]
		if old == nil {
			changes.Create = append(changes.Create, record)
			continue
		}
		otherValues := slices.DeleteFunc(slices.Clone(old.Targets), func(target string) bool { return ownership.Of(backend.Text(target)) != "" })
		record.Targets = append(record.Targets, otherValues...)
		changes.UpdateOld = append(changes.UpdateOld, old)
		changes.UpdateNew = append(changes.UpdateNew, record)
	}
	return changes
}

// superseded returns the former owner's ownership records that only describe taken records, and that the new ownership records do not
// overwrite. If they were kept, external-dns could not create a name again after its deletion.
func (z *Zones) superseded(taken, ownershipRecords []*endpoint.Endpoint, from string) (all []*endpoint.Endpoint) {
	written := map[endpoint.EndpointKey]bool{}
	for _, e := range slices.Concat(taken, ownershipRecords) {
		written[e.Key()] = true
	}
	for key, e := range z.ownershipRecords {
		hasOtherValues := len(e.Targets) > 1
		if o, _ := ownerOf(e); o.id != from || written[key] || hasOtherValues {
			continue
		}
		described := z.describedBy(e)
		describesOthers := slices.ContainsFunc(described, func(k endpoint.EndpointKey) bool { return !written[k] })
		if len(described) > 0 && !describesOthers {
			all = append(all, e.DeepCopy().WithLabel(endpoint.OwnedRecordLabelKey, described[0].DNSName))
		}
	}
	return all
}

// describedBy returns the existing records that an ownership record may describe. If its name has a record type, only that type matches.
func (z *Zones) describedBy(text *endpoint.Endpoint) (keys []endpoint.EndpointKey) {
	v := z.viewOf(text.SetIdentifier)
	typeByHost := maps.Collect(ownership.Records(text.DNSName))
	for _, host := range z.hostsOf(v, text.DNSName) {
		for _, typ := range z.recordTypes[viewHost{v, host}] {
			mayBeFormerAlias := typeByHost[host] == endpoint.RecordTypeCNAME && typ == endpoint.RecordTypeA // before external-dns v0.22
			if typeByHost[host] == "" || typeByHost[host] == typ || mayBeFormerAlias {
				keys = append(keys, endpoint.EndpointKey{DNSName: host, RecordType: typ, SetIdentifier: text.SetIdentifier})
			}
		}
	}
	return keys
}
