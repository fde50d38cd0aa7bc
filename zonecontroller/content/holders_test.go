package content_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// openZone returns a zone that allows the DNSRecords of all namespaces.
func openZone(shared ...v1alpha1.SharedName) *v1alpha1.DNSZone {
	z := zone()
	z.Spec.RecordNamespaces, z.Spec.SharedNames = []string{"*"}, shared
	return z
}

// requests returns a DNSRecord for each line such as "shop/a www A 192.0.2.1". Earlier lines are older.
func requests(lines ...string) (all []v1alpha1.DNSRecord) {
	for i, line := range lines {
		const objectNameTypeAndValue = 4
		fields := strings.SplitN(line, " ", objectNameTypeAndValue)
		namespace, name, _ := strings.Cut(fields[0], "/")
		r := record(name, i+1, fields[1], fields[2], fields[3])
		r.Namespace, r.Spec.Zone.Namespace = namespace, "dns"
		all = append(all, r)
	}
	return all
}

// answers returns the wanted RRsets as text, such as "www A 192.0.2.1; @ TXT a,b".
func answers(w content.Wanted) string {
	var texts []string
	for _, s := range w.Sets {
		name := strings.Replace(strings.TrimSuffix(s.Name, ".example.org"), "example.org", "@", 1)
		texts = append(texts, name+" "+s.Type+" "+strings.Join(s.Values, ","))
	}
	return strings.Join(texts, "; ")
}

// refusals returns the objects with faults as text, such as "blog/b NameTaken".
func refusals(faults map[types.NamespacedName]content.Fault) string {
	var texts []string
	for object, f := range faults {
		texts = append(texts, object.String()+" "+f.Reason)
	}
	slices.Sort(texts)
	return strings.Join(texts, "; ")
}

// publishedBy returns the history after DNSRecords were published in a zone that shares all names.
func publishedBy(lines ...string) content.History {
	wanted, _ := content.Records(openZone(v1alpha1.SharedName{Namespaces: []string{"*"}}), requests(lines...))
	return content.History{Published: wanted.Parts}
}

const (
	shopsHost   = "shop/a www A 192.0.2.1"
	shopsAnswer = "www A 192.0.2.1"
)

func TestEveryWayToAHostIsRefused(t *testing.T) {
	t.Parallel()
	for _, request := range []string{
		"www A 192.0.2.66", "WWW.example.org. A 192.0.2.66", "www AAAA 2001:db8::66", "www TXT x", "www MX 0 mail.example.net",
		`www CAA 0 issue "x"`, "*.www A 192.0.2.66", "*.www CNAME x.example.net", "_acme-challenge.www TXT x",
		"_acme-challenge.www NS ns.example.net", "key._domainkey.www TXT x", "_sip._tcp.www SRV 0 0 1 x.example.net",
	} {
		t.Run(request, func(t *testing.T) {
			intruder := "blog/b " + request
			for situation, c := range map[string]struct {
				history content.History
				records []v1alpha1.DNSRecord
			}{
				"both are new":         {content.History{}, requests(shopsHost, intruder)},
				"the other is older":   {publishedBy(shopsHost), requests(intruder, shopsHost)},
				"the holder is absent": {absent(publishedBy(shopsHost)), requests(intruder)},
			} {
				wanted, faults := c.history.Records(openZone(), c.records)
				if answers(wanted) != shopsAnswer || refusals(faults) != "blog/b NameTaken" {
					t.Errorf("%s: %s, with the faults %v", situation, answers(wanted), faults)
				}
				contains(t, faults[types.NamespacedName{Namespace: "blog", Name: "b"}].Error(),
					`belongs to the namespace "shop" (DNSRecord shop/a)`, `add {namespaces: ["blog"], names: ["`, "spec.sharedNames of DNSZone dns/main")
			}
		})
	}
}

// absent marks all objects of a history as absent.
func absent(h content.History) content.History {
	h.Absent = map[types.NamespacedName]bool{}
	for object := range h.Published {
		h.Absent[object] = true
	}
	return h
}

func TestNamesBelongToTheirFirstNamespace(t *testing.T) {
	t.Parallel()
	apexTXT := v1alpha1.SharedName{Namespaces: []string{"bl*"}, Names: []string{"@"}, Types: []string{"TXT"}}
	const ownership = "heritage=external-dns,external-dns/owner=x,external-dns/resource=ingress/shop/front"
	ofIngress := []backend.RRset{set("www.example.org", "A", 60, "192.0.2.1"), set("a-www.example.org", "TXT", 60, ownership)}
	for name, c := range map[string]struct {
		shared             []v1alpha1.SharedName
		rules              []v1alpha1.NameRule
		published, records []string
		live               []backend.RRset // of other programs
		want, refused      string
	}{
		"one namespace merges its values": {
			records: []string{shopsHost, "shop/b www A 192.0.2.2"}, want: "www A 192.0.2.1,192.0.2.2",
		},
		"the same answer": {records: []string{shopsHost, "blog/b www A 192.0.2.1"}, want: shopsAnswer},
		"the holder changes the same answer": {
			published: []string{shopsHost}, records: []string{"blog/b www A 192.0.2.1", "shop/a www A 192.0.2.2"},
			want: "www A 192.0.2.2", refused: "blog/b NameTaken",
		},
		"a host below a host": {records: []string{shopsHost, "blog/b x.www A 192.0.2.2"}, want: shopsAnswer + "; x.www A 192.0.2.2"},
		"a host above a challenge": {
			records: []string{"shop/a _acme-challenge.www TXT x", "blog/b www A 192.0.2.2"},
			want:    "_acme-challenge.www TXT x", refused: "blog/b NameTaken",
		},
		"the zone's namespace comes second": {
			records: []string{shopsHost, "dns/b www A 192.0.2.2"}, want: shopsAnswer, refused: "dns/b NameTaken",
		},
		"an older object is edited": {
			published: []string{"blog/b blog A 192.0.2.2", shopsHost}, records: []string{"blog/b www A 192.0.2.2", shopsHost},
			want: "blog A 192.0.2.2; " + shopsAnswer, refused: "blog/b NameTaken",
		},
		"the holder's edit is invalid": {
			published: []string{shopsHost}, records: []string{"blog/b www A 192.0.2.2", "shop/a www A no"},
			want: shopsAnswer, refused: "blog/b NameTaken; shop/a Invalid",
		},
		"the holder leaves": {
			published: []string{shopsHost}, records: []string{"shop/a shop A 192.0.2.1", "blog/b www A 192.0.2.2"},
			want: "shop A 192.0.2.1; www A 192.0.2.2",
		},

		"the apex and its names": {
			records: []string{"blog/a @ MX 0 mail.example.net", "blog/b _dmarc TXT x", "blog/c * CNAME x.example.net"},
			refused: "blog/a NameTaken; blog/b NameTaken; blog/c NameTaken",
		},
		"a name server": {records: []string{"blog/a ns1 AAAA 2001:db8::66"}, refused: "blog/a NameTaken"},
		"the addresses of the zone's wildcard": {
			records: []string{"dns/a @ A 192.0.2.1", "blog/b * A 192.0.2.2"}, want: "* A 192.0.2.2; @ A 192.0.2.1",
		},
		"a delegation above a host": {
			records: []string{"shop/a www.eu A 192.0.2.1", "blog/b eu NS www.eu.example.org"},
			want:    "www.eu A 192.0.2.1", refused: "blog/b NameTaken",
		},
		"glue of a delegation": {
			records: []string{"shop/a eu NS ns.eu.example.org", "blog/b ns.eu A 192.0.2.66"},
			want:    "eu NS ns.eu.example.org", refused: "blog/b NameTaken",
		},

		"a grant": {
			shared:  []v1alpha1.SharedName{apexTXT},
			records: []string{"dns/a @ TXT a", "blog/b @ TXT b", "blog/c @ A 192.0.2.2", "blog/d _dmarc TXT d", "shop/e @ TXT e"},
			want:    "@ TXT a,b", refused: "blog/c NameTaken; blog/d NameTaken; shop/e NameTaken",
		},
		"a grant makes no holder": {
			shared:    []v1alpha1.SharedName{{Namespaces: []string{"blog"}, Names: []string{"www"}, Types: []string{"TXT"}}},
			published: []string{"blog/b www TXT x", shopsHost}, records: []string{"blog/b www TXT x", shopsHost, "blog/c www A 192.0.2.66"},
			want: shopsAnswer + "; www TXT x", refused: "blog/c NameTaken",
		},
		"a grant is removed": {
			published: []string{shopsHost, "blog/b www A 192.0.2.2", "blog/c www AAAA 2001:db8::2", "blog/d www TXT x"},
			records:   []string{shopsHost, "blog/b www A 192.0.2.2", "blog/c www AAAA 2001:db8::2", "blog/d www TXT x"},
			want:      shopsAnswer + "; www TXT x", refused: "blog/b NameTaken; blog/c NameTaken; blog/d NameTaken",
		},
		"recordNames spell the apex out": {
			rules:   []v1alpha1.NameRule{{Namespaces: []string{"mail"}, Names: []string{"@"}}, names("*")},
			records: []string{"mail/a @ MX 0 mail.example.net", "blog/b @ TXT b"}, want: "@ MX 0 mail.example.net", refused: "blog/b NameTaken",
		},
		"recordNames spell a domain of the apex out": {
			rules:   []v1alpha1.NameRule{names("*._domainkey", "*")},
			records: []string{"mail/a key._domainkey TXT a", "mail/b _dmarc TXT b", "mail/c * TXT c"},
			want:    "key._domainkey TXT a", refused: "mail/b NameTaken; mail/c NameTaken",
		},

		"a host of another program": {
			live: ofIngress[:1], records: []string{"blog/a www AAAA 2001:db8::66", "dns/b www TXT x"},
			want: "www TXT x", refused: "blog/a NameTaken",
		},
		"the values of another program are not adopted": {live: ofIngress[:1], records: []string{"blog/a www A 192.0.2.1"}},
		"a host of an Ingress": {
			live: ofIngress, records: []string{"blog/a _acme-challenge.www TXT a", "shop/b _acme-challenge.www TXT b"},
			want: "_acme-challenge.www TXT b", refused: "blog/a NameTaken",
		},
	} {
		t.Run(name, func(t *testing.T) {
			z, history := openZone(c.shared...), publishedBy(c.published...)
			z.Spec.RecordNames = c.rules
			history.Foreign = content.ForeignIn(c.live, func(backend.Key) bool { return false })
			wanted, faults := history.Records(z, requests(c.records...))
			if answers(wanted) != c.want || refusals(faults) != c.refused {
				t.Errorf("%q with the faults %v, want %q and %q", answers(wanted), faults, c.want, c.refused)
			}
		})
	}
}

func TestDelegationOfAChildZoneIsNotFree(t *testing.T) {
	t.Parallel()
	history := content.History{Children: content.Below{"eu.example.org": claim("shop", "eu.example.org", 1).DNSZone}}
	records := requests("blog/a eu NS a.example.net", "shop/b eu NS b.example.net", "dns/c eu NS c.example.net")
	wanted, faults := history.Records(openZone(), records)
	if answers(wanted) != "eu NS b.example.net,c.example.net" || refusals(faults) != "blog/a NameTaken" {
		t.Errorf("%s, with the faults %v", answers(wanted), faults)
	}
	contains(t, faults[types.NamespacedName{Namespace: "blog", Name: "a"}].Error(), "DNSZone shop/eu.example.org")
}

// drawRequests generates DNSRecords that are often in conflict, in the given namespaces.
func drawRequests(t *rapid.T, namespaces ...string) []v1alpha1.DNSRecord {
	records := drawRecords(t)
	for i := range records {
		r := &records[i]
		r.Namespace, r.Spec.Zone.Namespace = rapid.SampledFrom(namespaces).Draw(t, "namespace"), "dns"
		r.Spec.Name = rapid.SampledFrom([]string{r.Spec.Name, "www", "_acme-challenge.www"}).Draw(t, "name")
	}
	return records
}

// TestNewcomerChangesNoAnswer checks that a new namespace, whose objects may be older, neither changes a published RRset, nor adds one to
// a published name.
func TestNewcomerChangesNoAnswer(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		records := drawRequests(t, "dns", "shop")
		before, _ := content.Records(openZone(), records)
		records = slices.DeleteFunc(records, func(r v1alpha1.DNSRecord) bool {
			return !contained(before.Parts, types.NamespacedName{Namespace: r.Namespace, Name: r.Name})
		})
		after, _ := content.History{Published: before.Parts}.Records(openZone(), append(records, drawRequests(t, "blog")...))
		atFormerNames := slices.DeleteFunc(after.Sets, func(s backend.RRset) bool {
			return !slices.ContainsFunc(before.Sets, func(former backend.RRset) bool { return former.Name == s.Name })
		})
		if diff := cmp.Diff(text(before.Sets), text(atFormerNames)); diff != "" {
			t.Errorf("the newcomer changes answers:\n%s", diff)
		}
	})
}

// TestHoldersAreStable checks that the order of the objects does not matter, that no name has records of two namespaces, and that what is
// published stays in the next reconciliation.
func TestHoldersAreStable(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		records := drawRequests(t, "dns", "shop", "blog")
		wanted, faults := content.Records(openZone(), records)
		shuffled, shuffledFaults := content.Records(openZone(), rapid.Permutation(records).Draw(t, "shuffled"))
		if diff := cmp.Diff(wanted, shuffled) + cmp.Diff(faults, shuffledFaults); diff != "" {
			t.Errorf("the order matters: %s", diff)
		}

		next, nextFaults := content.History{Published: maps.Clone(wanted.Parts)}.Records(openZone(), records)
		holderOf := map[string]string{}
		for object, part := range wanted.Parts {
			if holder := holderOf[part.Name]; holder != "" && holder != object.Namespace {
				t.Errorf("%s has records of %s and %s", part.Name, holder, object.Namespace)
			}
			holderOf[part.Name] = object.Namespace
			if !contained(next.Parts, object) || contained(nextFaults, object) {
				t.Errorf("%s is refused after it was published: %v", object, nextFaults[object])
			}
		}
	})
}

// TestAdvisedGrantIsEnough checks that a refused object is published with the line in its message.
func TestAdvisedGrantIsEnough(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		records := drawRequests(t, "dns", "shop")
		before, _ := content.Records(openZone(), records)
		history := content.History{Published: before.Parts}
		newcomer := drawRequests(t, "blog")[0]
		object := types.NamespacedName{Namespace: "blog", Name: newcomer.Name}
		_, faults := history.Records(openZone(), append(records, newcomer))
		_, advice, isAdvised := strings.Cut(faults[object].Message, "or add ")
		if !isAdvised {
			return
		}
		var namespace, name, typ string
		const format = "{namespaces: [%q], names: [%q], types: [%s"
		if _, err := fmt.Sscanf(strings.Replace(advice, "]}", " ", 1), format, &namespace, &name, &typ); err != nil {
			t.Fatalf("%s: %v", advice, err)
		}
		grant := v1alpha1.SharedName{Namespaces: []string{namespace}, Names: []string{name}, Types: []string{typ}}
		if _, faults := history.Records(openZone(grant), append(records, newcomer)); contained(faults, object) {
			t.Errorf("with %s: %v", advice, faults[object])
		}
	})
}
