package adoption

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
)

func TestOnlyRecordsWithoutAnotherActiveOwnerAreAdopted(t *testing.T) {
	ownedBy := func(owner string) string {
		return " TXT heritage=external-dns,external-dns/owner=" + owner + ",external-dns/resource=ingress/other/app"
	}
	const ownedByBlue = "external-dns does not own it: its owner ID is blue"
	encrypted := " TXT " + strings.Repeat("c2VhbGVk", 12) // a long base64 text looks like an encrypted ownership record
	for _, c := range []struct {
		name    string
		host    string
		state   status.State
		records []string // name, type and value; external-dns does not own the first record
		from    string   // the ID of a removed owner, whose records may be adopted
		want    string   // the types of the adopted records, or why no record is adopted
	}{
		{name: "created manually", host: "www", state: status.LeftAlone, records: []string{"www A 192.0.2.1", "www TXT v=spf1"}, want: "A"},
		{
			name:    "created manually, with the requested value",
			host:    "www",
			state:   status.Published,
			records: []string{"www CNAME lb.example.net"},
			want:    "CNAME",
		},
		{
			name: "held", host: "www", state: status.Held, records: []string{"www A 192.0.2.1"},
			want: "its reason. Run takeover when the name is no longer held",
		},
		{
			name:    "other owner",
			host:    "www",
			state:   status.LeftAlone,
			records: []string{"www A 192.0.2.1", "x-a-www" + ownedBy("blue")},
			want:    ownedByBlue,
		},
		{
			name:    "other owner, with a suffix",
			host:    "www",
			state:   status.LeftAlone,
			records: []string{"www A 192.0.2.1", "a-www-blue" + ownedBy("blue")},
			want:    ownedByBlue,
		},
		{
			name:    "other owner, with dots in its suffix",
			host:    "www",
			state:   status.LeftAlone,
			records: []string{"www A 192.0.2.1", "a-www.of.blue" + ownedBy("blue")},
			want:    ownedByBlue,
		},
		{
			name:    "other owner, with the type in its suffix",
			host:    "www",
			state:   status.LeftAlone,
			records: []string{"www A 192.0.2.1", "www-a" + ownedBy("blue")},
			want:    ownedByBlue,
		},
		{
			name:    "other owner, from before v0.12",
			host:    "www",
			state:   status.LeftAlone,
			records: []string{"www A 192.0.2.1", "x-www" + ownedBy("blue")},
			want:    ownedByBlue,
		},
		{
			name:    "other owner of a longer name",
			host:    "www",
			state:   status.LeftAlone,
			records: []string{"www A 192.0.2.1", "www-api A 192.0.2.2", "a-www-api" + ownedBy("blue")},
			want:    "A",
		},
		{
			name:    "other owner of a wildcard",
			host:    "*.apps",
			state:   status.LeftAlone,
			records: []string{"*.apps A 192.0.2.1", "a-any.apps" + ownedBy("blue")},
			want:    ownedByBlue,
		},
		{
			name:    "other owner of a name below a wildcard",
			host:    "*.apps",
			state:   status.LeftAlone,
			records: []string{"*.apps A 192.0.2.1", "x.apps A 192.0.2.2", "a-x.apps" + ownedBy("blue")},
			want:    "A",
		},
		{
			name:    "encrypted ownership record",
			host:    "www",
			state:   status.LeftAlone,
			records: []string{"www A 192.0.2.1", "x-a-www" + encrypted},
			want:    "its ownership record x-a-www.example.org is encrypted",
		},
		{
			name:    "other instance with the same owner ID",
			host:    "www",
			state:   status.LeftAlone,
			records: []string{"www A 192.0.2.1", "x-a-www" + ownedBy("me")},
			want:    "another external-dns instance with the same owner ID created the record for ingress/other/app",
		},
		{
			name:    "own ownership record with another prefix",
			host:    "www",
			state:   status.LeftAlone,
			records: []string{"www A 192.0.2.1", "x-a-www" + strings.Replace(ownedBy("me"), "other/app", "shop/www", 1)},
			want:    "A",
		},
		{
			name:    "a removed owner",
			host:    "www",
			state:   status.LeftAlone,
			records: []string{"www A 192.0.2.1", "a-www" + ownedBy("blue")},
			from:    "blue",
			want:    "A",
		},
		{
			name:    "a removed owner and another owner",
			host:    "www",
			state:   status.LeftAlone,
			records: []string{"www A 192.0.2.1", "a-www" + ownedBy("blue"), "x-a-www" + ownedBy("green")},
			from:    "blue",
			want:    "external-dns does not own it: its owner ID is green",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			var records []*endpoint.Endpoint
			for _, r := range c.records {
				parts := strings.SplitN(r, " ", 3)
				records = append(records, &endpoint.Endpoint{DNSName: parts[0] + ".example.org", RecordType: parts[1], Targets: parts[2:]})
			}
			claims := []claim.Ref{{Kind: "ingress", Namespace: "shop", Name: "www"}}
			names := []status.Name{{View: "public", Host: c.host + ".example.org", State: c.state, Why: "its reason", Claims: claims}}
			zones := Read(records, ownername.Format{}, func(string) string { return "public" })

			const ownID = "me"
			unowned := records[:1]
			got := ""
			for _, n := range zones.Names(names, unowned, ownID, c.from) {
				got = n.Left // why the name is not adopted
				if got == "" {
					for _, r := range n.Records {
						got += r.RecordType
					}
				}
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// An ownership record of the former owner blue is superseded, and so can be deleted, if it describes nothing but adopted records.
func TestOnlyOwnershipRecordsOfAdoptedRecordsAreSuperseded(t *testing.T) {
	const blue = "heritage=external-dns,external-dns/owner=blue"
	text := func(name string, values ...string) *endpoint.Endpoint {
		return endpoint.NewEndpoint(name+".example.org", "TXT", values...)
	}
	adopted := []*endpoint.Endpoint{
		endpoint.NewEndpoint("www.example.org", "A", "10.0.0.1"), endpoint.NewEndpoint("example.org", "A", "10.0.0.1"),
	}
	others := []*endpoint.Endpoint{
		endpoint.NewEndpoint("www.example.org", "MX", "10 mx.example.org"), endpoint.NewEndpoint("shop.example.org", "A", "10.0.0.2"),
	}
	// The value is the number of superseded records if the zone has only this ownership record.
	for e, want := range map[*endpoint.Endpoint]int{
		text("a-www", blue):           1,
		text("k8s.main.a-www", blue):  1,
		text("a.www", blue):           1,
		text("old-a", blue):           1, // of the apex
		text("new-a.www", blue):       0, // the new ownership record overwrites it
		text("mx-www", blue):          0, // its record is not adopted
		text("a-shop", blue):          0,
		text("a-www", blue, "v=spf1"): 0, // the other value must stay
		text("a-www", "heritage=external-dns,external-dns/owner=green"): 0,
	} {
		zones := Read(append(slices.Concat(adopted, others), e), ownername.Format{}, func(string) string { return "public" })
		newOwnershipRecords := []*endpoint.Endpoint{text("new-a.www")}
		if got := zones.superseded(adopted, newOwnershipRecords, "blue"); len(got) != want {
			t.Errorf("%v: %d records are superseded, want %d", e, len(got), want)
		}
	}
}

// The webhook does not know which object requests a name from --fqdn-template, or one of a node. Only the decision of a rule shows that
// such a name is requested.
func TestANameThatOnlyExternalDNSReportsIsAdopted(t *testing.T) {
	const host = "n1.example.org"
	records := []*endpoint.Endpoint{
		endpoint.NewEndpoint(host, "A", "10.0.0.1").WithLabel(endpoint.ResourceLabelKey, "node/n1"),
		endpoint.NewEndpoint("x-a-"+host, "TXT", "heritage=external-dns,external-dns/owner=me,external-dns/resource=node/n1"),
	}
	zones := Read(records, ownername.Format{}, func(string) string { return "public" })
	const ownID, noRemovedOwner = "me", ""
	unowned := records[:1]
	name := status.Name{View: "public", Host: host, State: status.LeftAlone}
	if got := zones.Names([]status.Name{name}, unowned, ownID, noRemovedOwner); len(got) != 0 {
		t.Errorf("a name without a decision is adopted: %+v", got)
	}
	name.Decision = "keep"
	if got := zones.Names([]status.Name{name}, unowned, ownID, noRemovedOwner); len(got) != 1 || got[0].Left != "" {
		t.Errorf("got %+v, want the name to be adopted", got)
	}
}
