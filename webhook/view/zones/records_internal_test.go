package zones

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

func ownedBy(id string) string {
	return "heritage=external-dns,external-dns/owner=" + id + ",external-dns/resource=ingress/shop/web"
}

// parseRecords parses records of example.org, such as "www A 1; www A/blue alias; a-www TXT owner=me". The name @ is the apex. The value
// "sealed" looks like an encrypted ownership record.
func parseRecords(text string) (records []backend.RRset) {
	for one := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' }) {
		words := strings.SplitN(strings.TrimSpace(one), " ", 3)
		r := backend.RRset{Key: backend.Key{Name: strings.TrimPrefix(words[0]+".example.org", "@.")}, Values: words[2:]}
		r.Type, r.SetID, _ = strings.Cut(words[1], "/")
		switch id, hasOwner := strings.CutPrefix(words[2], "owner="); {
		case hasOwner:
			r.Values[0] = ownedBy(id)
		case words[2] == "sealed":
			r.Values[0] = strings.Repeat("A", 88)
		case words[2] == "alias":
			r.Attrs = map[string]string{"alias": "true"}
		}
		records = append(records, r)
	}
	return records
}

// service is a backend in which only example.org has records.
type service struct {
	limited
	records []backend.RRset
	errs    map[string]error // by zone
}

func (s *service) List(_ context.Context, zone string) ([]backend.RRset, error) {
	if err := s.errs[zone]; err != nil || zone != "example.org" {
		return nil, err
	}
	return s.records, nil
}

// site is a Lister with one view, for the owner ID "me".
type site struct {
	*Lister
	service service
	view    *View
	log     strings.Builder
}

func newSite(flags ownership.Config, furtherZones ...string) *site {
	s := &site{}
	s.Lister = lister(&s.log, &s.service, append(furtherZones, "example.org")...)
	flags.Registry, flags.TXTOwnerID = cmp.Or(flags.Registry, "txt"), "me"
	s.Registry, s.view = ownership.New(flags), s.Views.All[0]
	return s
}

// list makes a synchronization for each step of a history, and returns the last snapshot. A step has the records of example.org, or says
// that this zone is "unchanged" or "denied".
func (s *site) list(t *testing.T, history string) *Snapshot {
	t.Helper()
	for step := range strings.SplitSeq(history, " > ") {
		s.service.errs = nil
		switch step {
		case "unchanged":
		case "denied":
			s.fail(backend.Denied, "example.org")
		default:
			s.service.records = parseRecords(step)
		}
		if _, err := s.Begin(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return s.Last()
}

// expect compares the printed values, which are separated by spaces, with a text.
func expect(t *testing.T, name any, want string, values ...any) {
	t.Helper()
	if got := strings.TrimSpace(fmt.Sprintln(values...)); got != want {
		t.Errorf("%+v: got %q, want %q", name, got, want)
	}
}

func TestOnlyAnUnchangedRecordKeepsTheOwnerOfADeletedOwnershipRecord(t *testing.T) {
	const ours = "www A 1; a-www TXT owner=me > "
	for history, want := range map[string]string{
		ours + "www A 1":                                "me",
		ours + "www A 1 > unchanged":                    "me",
		ours + "www A 1 > www A 1; api A 1":             "me",
		ours + "www A 1; a-www TXT hello":               "me",
		ours + "denied > denied > www A 1":              "me",
		ours + "www A 2":                                "",
		ours + "www A 1 > www A 2":                      "",
		ours + "www A 1 > www A 1; a-www TXT owner=you": "",
		"a-www TXT owner=me > www A 1":                  "",
		"www A 1; aaaa-www TXT owner=me > www A 1":      "",
		"www A 1; a-www TXT/blue owner=me > www A 1":    "",
		"www A 1; _owner-a.www TXT owner=me > www A 1":  "me",
		"www A 1; www TXT owner=me > www A 1":           "me",
	} {
		snapshot := newSite(ownership.Config{}, "example.net").list(t, history)
		expect(t, history, want, snapshot.Published("public", "www.example.org")[0].Labels["owner"])
	}

	s := newSite(ownership.Config{})
	s.Foreign = func(*View, backend.Key) bool { return true }
	expect(t, "another program's record", "map[]", s.list(t, ours+"www A 1").Contents[0].LostLabels)
}

func TestWhichLabelsExternalDNSReceives(t *testing.T) {
	for history, want := range map[string]string{
		"www A 1; a-www TXT owner=me; api A 1":  "[A:me A:]",
		"www TXT hello; txt-www TXT owner=me":   "[TXT:me]",
		"api A 1; a-www TXT owner=me":           "[A:]",
		"www MX 1; a-www TXT owner=me":          "[]",
		"www A/blue 1; a-www TXT owner=me":      "[]",
		"www A 1; a-www-old TXT owner=me":       "[]",
		"www MX 1; a-www-old TXT owner=me":      "[MX:]",
		"www A 1; a-www TXT sealed":             "[]",
		"www A 1; a-www TXT owner=me > www A 1": "[]",
	} {
		var got []string // It stays empty if external-dns has to read the ownership records itself.
		if labelled := newSite(ownership.Config{}).list(t, history).Labelled(); labelled != nil {
			for e := range labelled {
				got = append(got, e.RecordType+":"+e.Labels["owner"])
			}
		}
		expect(t, history, want, got)
	}
}

func TestWhoHoldsAName(t *testing.T) {
	const shared = `_shared.www TXT spokedns-share/1 {"cluster":"you","records":[{"type":"A","values":["192.0.2.1"]},` +
		`{"name":"a-www.example.org","type":"TXT","values":["heritage=external-dns,external-dns/owner=you"]}]}`
	for _, c := range []struct {
		zone, holders, counts string
		hasKey, hasOthers     bool
	}{
		{zone: "www A 1; a-www TXT hello"},
		{zone: "www A 1; a-www TXT owner=me", holders: "A of me", counts: "me:1"},
		{zone: "www A 1; www TXT owner=me", holders: "A of me", counts: "me:1"},
		{zone: "www A 1; a-www TXT owner=me; www MX 1; mx-www TXT owner=me", holders: "A of me, MX of me", counts: "me:1"},
		{zone: "www A 1; a-www TXT owner=me; www MX 1; mx-www TXT owner=b", holders: "A of me, MX of b", counts: "b:1 me:1", hasOthers: true},
		{zone: "www MX 1; a-www TXT owner=you", holders: "missing A of you", hasOthers: true},
		{zone: "www A 1; a-www TXT sealed"},
		{zone: "www A 1; a-www TXT sealed", hasKey: true, holders: "A of", hasOthers: true},
		{zone: "www A 192.0.2.1; a-www TXT owner=shared-by-clusters; " + shared, holders: "shared of you", counts: "you:1", hasOthers: true},
		{
			zone: "www A 1; a-www TXT owner=shared-by-clusters", holders: "shared of shared-by-clusters", counts: "shared-by-clusters:1",
			hasOthers: true,
		},
	} {
		var flags ownership.Config
		if c.hasKey {
			flags.TXTEncryptAESKey = strings.Repeat("k", 32)
		}
		s := newSite(flags)
		snapshot := s.list(t, c.zone)
		var holders []string
		for _, h := range snapshot.Holders(s.view, "www.example.org") {
			if h.IsShared {
				h.Type = "shared"
			} else if !h.Exists {
				h.Type = "missing " + h.Type
			}
			holders = append(holders, h.Type+" of "+h.Owner)
			expect(t, c.zone, fmt.Sprint(h.Owner == "me"), h.IsOwn)
		}
		expect(t, c.zone, c.holders, strings.Join(holders, ", "))
		expect(t, c.zone, "[]", snapshot.Holders(s.view, "api.example.org"))
		expect(t, c.zone, "map["+c.counts+"]", snapshot.NamesByOwner(&snapshot.Contents[0]))
		expect(t, c.zone, fmt.Sprint(c.hasOthers), snapshot.HasOtherOwners())
	}
}

func TestTheRecordsOfAnOwner(t *testing.T) {
	const zone = "www A 1; a-www TXT owner=me; api A 1; a-api TXT owner=you; mail A 1; x.sub MX 1"
	for registry, want := range map[string]string{"txt": "[www.example.org]", "crd": "[www.example.org mail.example.org]"} {
		snapshot := newSite(ownership.Config{Registry: registry}, "sub.example.org").list(t, zone)
		expect(t, registry, want, slices.Collect(snapshot.OwnNames(&snapshot.Contents[0])))
	}
	snapshot := newSite(ownership.Config{}).list(t, zone)
	for owner, want := range map[string]string{"me": "map[shop:1] 1", "nobody": "map[] 3", "": "map[] 3"} {
		isRequested := func(r *backend.RRset) bool { return r.Type == "A" }
		byNamespace, total := snapshot.OwnedBy(&snapshot.Contents[0], owner, isRequested, func(*backend.RRset) bool { return true })
		expect(t, owner, want, byNamespace, total)
	}
}

func TestAnOldOwnershipRecordOfTheApexImpliesCurrentOnes(t *testing.T) {
	for zone, want := range map[string]string{ // The boolean is about the first record.
		"@ A 1; @ MX 1; www A 1; @ TXT owner=me":  "[a-example.org] true",
		"@ CNAME lb; @ TXT owner=me":              "[cname-example.org] true",
		"@ AAAA 2; @ A 1; @ TXT owner=me":         "[a-example.org] false",
		"@ AAAA alias; @ A alias; @ TXT owner=me": "[aaaa-example.org a-example.org] true",
		"@ A 1; @ TXT owner=you":                  "[] false",
		"@ A/blue 1; @ TXT owner=me":              "[] false",
	} {
		s := newSite(ownership.Config{})
		snapshot := s.list(t, zone)
		var added []string
		for _, e := range snapshot.Endpoints()[len(s.service.records):] {
			added = append(added, e.DNSName)
		}
		expect(t, zone, want, added, snapshot.ImpliesOwnership(s.view, &s.service.records[0]))
	}
	expect(t, "with a parent zone", "2", newSite(ownership.Config{}, "org").list(t, "@ A 1; @ TXT owner=me").Len())
}

func TestOwnershipRecordsWithAnotherPrefixAreReportedOnce(t *testing.T) {
	const old = "www A 1; old-a-www TXT owner=me"
	for history, c := range map[string]struct{ notes, warnings int }{
		old:                                       {1, 1},
		old + " > unchanged > " + old:             {1, 1},
		old + " > www A 1":                        {0, 1},
		"www A 1 > " + old:                        {},
		"www A 1; www TXT owner=me":               {1, 1},
		"www A 1; a-www TXT owner=me":             {},
		"www A 1; old-a-www TXT owner=you":        {},
		"@ MX 1; @ TXT owner=me":                  {},
		"www A alias; cname-www TXT owner=me":     {},
		old + "; api A 1; old-a-api TXT owner=me": {1, 1},
		"www A alias; old-a-www TXT owner=me":     {1, 1},
	} {
		s := newSite(ownership.Config{})
		s.list(t, history)
		expect(t, history, fmt.Sprint(c.notes, c.warnings), len(s.notes()), strings.Count(s.log.String(), "www.example.org, so external-dns"))
	}
}

func TestEncryptedOwnershipRecordsAreReadAndStayEncrypted(t *testing.T) {
	key := strings.Repeat("k", 32)
	encrypted, err := endpoint.EncryptText(ownedBy("me"), []byte(key), "AAAAAAAAAAAAAAAA")
	if err != nil {
		t.Fatal(err)
	}
	zone := "www A 1; a-www TXT " + encrypted
	for configured, want := range map[string]string{key: "false me", "": "true"} {
		s := newSite(ownership.Config{TXTEncryptAESKey: configured})
		snapshot := s.list(t, zone+" > "+zone)
		owner := snapshot.OwnerOfEndpoint(snapshot.Endpoints()[0])
		expect(t, configured, want, snapshot.HasEncryptedOwner("public", "www.example.org"), owner.Labels()["owner"])
		text := &snapshot.Contents[0].RRsets[1]
		expect(t, configured, encrypted, Stored(text).Values[0])
		expect(t, configured, "true false", snapshot.HasValues(s.view, text.Key, []string{encrypted}), snapshot.HasValues(s.view, text.Key, nil))
	}
	expect(t, "no record", "true", Stored(nil) == nil)
}

func TestWhatADomainFilterSelects(t *testing.T) {
	filter := endpoint.NewDomainFilter([]string{"dev.example.org"})
	for record, want := range map[string]string{ // The counts are those with the registries txt and noop.
		"dev A 1": "1 1", "www A 1": "0 0", "www TXT hello": "0 0", "a-dev TXT owner=me": "1 0", "a-dev TXT sealed": "1 0",
		"_clusters TXT 1": "1 0", "_shared.dev TXT 1": "1 1", "_shared.www TXT 1": "0 0",
	} {
		count := func(registry string) int {
			return len(Selected(parseRecords(record), filter, ownership.New(ownership.Config{Registry: registry})))
		}
		expect(t, record, want, count("txt"), count("noop"))
	}
}

func TestWhichTypesANameMayHave(t *testing.T) {
	for zone, want := range map[string]string{
		"": "false false", "www A 1; www TXT owner=me": "false false", "www AAAA 1": "true false", "www CNAME lb; www MX 1": "true true",
	} {
		snapshot := newSite(ownership.Config{}).list(t, zone)
		expect(t, zone, want, snapshot.MayHaveOtherAddressType("www.example.org", "A"), snapshot.MayHaveNonAddress("www.example.org"))
	}
}
