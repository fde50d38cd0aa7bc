package zones

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/provider"
	"sigs.k8s.io/external-dns/registry/txt"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// fixed is a provider with unchanging records.
type fixed struct {
	provider.BaseProvider
	records []*endpoint.Endpoint
}

func (t *fixed) Records(context.Context) ([]*endpoint.Endpoint, error) {
	copied := make([]*endpoint.Endpoint, len(t.records))
	for i, e := range t.records {
		copied[i] = e.DeepCopy()
	}
	return copied, nil
}

func (t *fixed) ApplyChanges(context.Context, *plan.Changes) error { return nil }

// read returns the records as external-dns's own registry reads them. old is the owner ID from which the registry migrates.
func read(t *rapid.T, c ownership.Config, old string, records []*endpoint.Endpoint) []*endpoint.Endpoint {
	cfg := externaldns.NewConfig()
	cfg.TXTOwnerID = c.TXTOwnerID
	cfg.TXTPrefix = c.TXTPrefix
	cfg.TXTSuffix = c.TXTSuffix
	cfg.TXTWildcardReplacement = c.TXTWildcardReplacement
	cfg.TXTOwnerOld = old
	cfg.ManagedDNSRecordTypes = []string{"A", "AAAA", "CNAME", "TXT"}
	registry, err := txt.New(cfg, &fixed{records: records})
	if err != nil {
		t.Fatal(err)
	}
	all, err := registry.Records(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// recordsWith returns the records of a zone with these endpoints.
func recordsWith(endpoints []*endpoint.Endpoint, registry ownership.Registry) *Records {
	v := &View{Name: "public"}
	content := Content{ViewZone: ViewZone{View: v, Zone: "example.org"}}
	for _, e := range endpoints {
		r := backend.RRset{Key: backend.Key{Name: e.DNSName, Type: e.RecordType}, Values: slices.Clone(e.Targets)}
		if e.RecordType == endpoint.RecordTypeTXT {
			r.Values[0] = backend.Text(r.Values[0])
		}
		if alias, ok := e.GetProviderSpecificProperty("alias"); ok {
			r.Attrs = map[string]string{"alias": alias}
		}
		content.RRsets = append(content.RRsets, r)
	}
	return recordsOf([]Content{content}, &Views{All: []*View{v}, ByName: map[string]*View{v.Name: v}}, registry, NewIdentity())
}

// drawRecord returns a random record. Some names and TXT values resemble those of ownership records.
func drawRecord(t *rapid.T) *endpoint.Endpoint {
	hosts := []string{"www", "api", "*", "any", "a-www", "cname-api", "txt-a-www", "_owner-a.www"}
	name := rapid.SampledFrom(hosts).Draw(t, "name") + ".example.org"
	typ := rapid.SampledFrom([]string{"A", "AAAA", "CNAME", "TXT"}).Draw(t, "type")
	text := rapid.SampledFrom([]string{"hello", "heritage=external-dns"}).Draw(t, "words")
	targets := map[string]string{"A": "192.0.2.1", "AAAA": "2001:db8::1", "CNAME": "example.net", "TXT": text}
	record := endpoint.NewEndpoint(name, typ, targets[typ])
	if typ == "A" && rapid.IntRange(0, 9).Draw(t, "alias") == 0 {
		record.WithProviderSpecific("alias", "true")
	}
	return record
}

// drawRecordWithOwnership returns a random record and its ownership record. Sometimes one of them is missing, or the name of the ownership
// record does not follow from our flags.
func drawRecordWithOwnership(t *rapid.T, ours, theirs ownership.Registry) []*endpoint.Endpoint {
	record := drawRecord(t)
	name, typ := record.DNSName, record.RecordType
	owner := rapid.SampledFrom([]string{"us", "them"}).Draw(t, "owner")
	text := fmt.Sprintf(`"heritage=external-dns,external-dns/owner=%s,external-dns/resource=ingress/shop/%s"`, owner, name)
	ownershipAt := func(textName string) *endpoint.Endpoint { return endpoint.NewEndpoint(textName, "TXT", text) }
	switch rapid.IntRange(0, 9).Draw(t, "text") {
	case 0:
		return []*endpoint.Endpoint{record, ownershipAt(theirs.TextName(name, typ))}
	case 1:
		return []*endpoint.Endpoint{record, ownershipAt("txt-" + name)} // the format before v0.12
	case 2:
		return []*endpoint.Endpoint{record}
	case 3:
		return []*endpoint.Endpoint{ownershipAt(ours.TextName(name, typ))}
	default:
		return []*endpoint.Endpoint{record, ownershipAt(ours.TextName(name, typ))}
	}
}

// fitsInto reports whether a record can be added to a zone. A name has one record of each type, and nothing beside a CNAME.
func fitsInto(zone []*endpoint.Endpoint, e *endpoint.Endpoint) bool {
	return !slices.ContainsFunc(zone, func(other *endpoint.Endpoint) bool {
		typesConflict := e.RecordType == "CNAME" || other.RecordType == "CNAME" || other.RecordType == e.RecordType
		return other.DNSName == e.DNSName && typesConflict
	})
}

// TestLabelsMatchOwnershipRecords checks that external-dns's own registry reads the same from labels as from ownership records, whatever
// their format.
func TestLabelsMatchOwnershipRecords(t *testing.T) {
	t.Parallel()
	configs := []ownership.Config{
		{TXTPrefix: "_owner-%{record_type}."},
		{TXTPrefix: "txt-"},
		{TXTSuffix: "-txt"},
		{TXTSuffix: "-%{record_type}-txt"},
		{},
		{TXTPrefix: "_owner-%{record_type}.", TXTWildcardReplacement: "any"},
		{TXTPrefix: "own."},
	}
	checked := 0
	rapid.Check(t, func(t *rapid.T) {
		ourFlags := rapid.SampledFrom(configs).Draw(t, "flags")
		ourFlags.Registry, ourFlags.TXTOwnerID = "txt", "us"
		theirFlags := rapid.SampledFrom(configs).Draw(t, "flags of another")
		theirFlags.Registry, theirFlags.TXTOwnerID = "txt", "them"
		ours, theirs := ownership.New(ourFlags), ownership.New(theirFlags)

		var records []*endpoint.Endpoint
		for range rapid.IntRange(0, 6).Draw(t, "names") {
			for _, e := range drawRecordWithOwnership(t, ours, theirs) {
				if fitsInto(records, e) {
					records = append(records, e)
				}
			}
		}

		zone := recordsWith(records, ours)
		labelled := zone.Labelled()
		if labelled == nil {
			return // for such a zone, external-dns gets the ownership records themselves
		}
		checked++

		var labelledRecords []*endpoint.Endpoint
		for e := range labelled {
			labelledRecords = append(labelledRecords, e.DeepCopy())
		}
		old := rapid.SampledFrom([]string{"", "them"}).Draw(t, "migrated from")
		want := read(t, ourFlags, old, zone.Endpoints())
		got := read(t, ourFlags, old, labelledRecords)
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.IgnoreUnexported(endpoint.Endpoint{})); diff != "" {
			t.Fatalf("flags %+v, external-dns reads different endpoints (-ownership records +labels):\n%s\nof %v", ourFlags, diff, records)
		}
	})
	if checked == 0 {
		t.Error("no zone was returned with labels")
	}
}
