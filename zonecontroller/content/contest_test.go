package content_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// timeline is a zone that remembers its history, as the controller does.
type timeline struct {
	zone    *v1alpha1.DNSZone
	history content.History
}

func newTimeline(shared ...v1alpha1.SharedName) *timeline {
	return &timeline{openZone(shared...), content.History{Now: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)}}
}

// after lets some time pass, and returns the answers and the refusals for the DNSRecords that exist then.
func (l *timeline) after(pause time.Duration, lines ...string) (answered, refused string) {
	records := requests(lines...)
	l.history.Now, l.history.Deleted = l.history.Now.Add(pause), maps.Clone(l.history.Published)
	maps.DeleteFunc(l.history.Deleted, func(id types.NamespacedName, _ backend.RRset) bool {
		return slices.ContainsFunc(records, func(r v1alpha1.DNSRecord) bool { return r.Namespace == id.Namespace && r.Name == id.Name })
	})
	wanted, faults := l.history.Records(l.zone, records)
	l.history.Published, l.history.Tenures = wanted.Parts, wanted.Tenures
	return answers(wanted), refusals(faults)
}

func TestHostsChangeHands(t *testing.T) {
	t.Parallel()
	const blogsHost, guest, alias = "blog/b www A 192.0.2.66", "mail/c www TXT x", "dns/d mx CNAME x.example.net"
	const blogsAnswer = "www A 192.0.2.66"
	for name, c := range map[string]struct {
		steps [][]string // the DNSRecords, every 20 seconds
		want  string
	}{
		"a guest causes no wait": {[][]string{{shopsHost, guest}, {shopsHost, guest}, {guest}}, "www TXT x"},
		"a guest keeps the host from a newcomer": {
			[][]string{{shopsHost, guest}, {blogsHost, guest}, {blogsHost, guest}, {blogsHost, guest}}, "www TXT x",
		},
		"the owner returns to its guest": {[][]string{{shopsHost, guest}, {guest}, {shopsHost, guest}}, shopsAnswer + "; www TXT x"},
		"the wait ends with the request": {[][]string{{shopsHost, blogsHost}, {blogsHost}, {}}, ""},
		"an edit is reverted":            {[][]string{{shopsHost}, {"shop/a ww A 192.0.2.1", blogsHost}, {blogsHost, shopsHost}}, shopsAnswer},
		"the zone's namespace returns": {
			[][]string{{"dns/a www A 192.0.2.1"}, {}, {blogsHost}, {blogsHost, "dns/a www A 192.0.2.1"}}, shopsAnswer,
		},
		"a challenge is no return": {
			[][]string{{shopsHost}, {}, {blogsHost}, {blogsHost, "shop/c _acme-challenge.www TXT x"}}, blogsAnswer,
		},
		"an invalid record is no return": {
			[][]string{{shopsHost, alias}, {alias}, {alias, blogsHost}, {alias, blogsHost, "shop/a www MX 0 mx.example.org"}},
			"mx CNAME x.example.net; " + blogsAnswer,
		},
	} {
		t.Run(name, func(t *testing.T) {
			l, got := newTimeline(v1alpha1.SharedName{Namespaces: []string{"mail"}}), ""
			for _, lines := range c.steps {
				got, _ = l.after(20*time.Second, lines...)
			}
			if got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

func TestZoneWithAnUnderscoreHasSeveralHosts(t *testing.T) {
	t.Parallel()
	z := openZone()
	z.Spec.ZoneName, z.Spec.NameServers = "_domainkey.example.org", nil
	if wanted, faults := content.Records(z, requests("shop/a shop TXT a", "blog/b blog TXT b")); len(wanted.Sets) != 2 {
		t.Errorf("%s, with the faults %v", answers(wanted), faults)
	}
}

// TestWellMeaningTeamsKeepTheirAddress checks that an application that moves between namespaces always has an address, that nobody is
// refused in the end, and that nothing is remembered for more than an hour.
func TestWellMeaningTeamsKeepTheirAddress(t *testing.T) {
	t.Parallel()
	applications := [][]string{
		{"A 192.0.2.1"}, {"A 192.0.2.1", "TXT x"}, {"A 192.0.2.2", "TXT x", "MX 0 mail.example.net"}, {"CNAME lb.example.net"},
		{"A 192.0.2.1", "AAAA 2001:db8::1"},
	}
	rapid.Check(t, func(t *rapid.T) {
		l := newTimeline()
		var former []string
		var namespace string
		step := func(pause time.Duration, lines ...string) (refused string) {
			answered, refused := l.after(pause, lines...)
			if !strings.Contains(answered, "www A") && !strings.Contains(answered, "www CNAME") {
				t.Fatalf("only %q for %q", answered, lines)
			}
			return refused
		}
		for move := range rapid.IntRange(1, 6).Draw(t, "moves") {
			var next []string
			others := slices.DeleteFunc([]string{"shop", "store", "dns"}, func(other string) bool { return other == namespace })
			namespace = rapid.SampledFrom(others).Draw(t, "namespace")
			for i, set := range rapid.SampledFrom(applications).Draw(t, "application") {
				next = append(next, fmt.Sprintf("%s/r%d-%d www %s", namespace, move, i, set))
			}
			step(0, slices.Concat(former, next)...)
			for former = rapid.Permutation(former).Draw(t, "order"); len(former) > 0; former = former[1:] {
				step(time.Duration(rapid.IntRange(0, 10).Draw(t, "seconds"))*time.Second, slices.Concat(former[1:], next)...)
			}
			if refused := step(content.HandoverDelay, next...); refused != "" {
				t.Fatalf("refused after the move: %s", refused)
			}
			former = next
			step(time.Duration(rapid.IntRange(0, 70).Draw(t, "minutes"))*time.Minute, former...)
		}
		if step(time.Hour, former...); len(l.history.Tenures) > 0 {
			t.Errorf("still remembered: %v", l.history.Tenures)
		}
	})
}
