package view_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// withExistingRecords starts external-dns with a zone that has some records of other programs. Its owner ID defaults to "hub".
func withExistingRecords(t *testing.T, config externaldns.Config, records ...*endpoint.Endpoint) *externalDNS {
	t.Helper()
	if config.TXTOwnerID == "" {
		config.TXTOwnerID = "hub"
	}
	config.ManagedDNSRecordTypes = []string{"A", "AAAA", "CNAME", "TXT"}
	dns := newExternalDNS(t, one(), config)
	for _, r := range records {
		dns.put(r.DNSName, r.RecordType, r.Targets...)
	}
	return dns
}

func (dns *externalDNS) put(name, typ string, values ...string) {
	dns.zones["public"].(*memory.Backend).Put("example.org",
		backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: 5 * time.Minute, Values: values})
}

// request changes what the objects request, and synchronizes several times.
func (dns *externalDNS) request(t *testing.T, records ...*endpoint.Endpoint) {
	t.Helper()
	var objects []object
	for _, r := range records {
		ref := claim.Ref{Kind: "crd", Namespace: "shop", Name: strings.Trim(r.DNSName, "_*.")}
		objects = append(objects, object{
			claim:     &claim.Claim{Ref: ref, Hosts: []string{r.DNSName}},
			endpoints: eps{r.WithLabel(endpoint.ResourceLabelKey, ref.String())},
		})
	}
	dns.setObjects(objects)
	for range 4 {
		dns.synchronize(t)
	}
}

// wantRecord checks the values of a record. Without values, the record must not exist.
func (dns *externalDNS) wantRecord(t *testing.T, why, name, typ string, values ...string) {
	t.Helper()
	sets, err := dns.zones["public"].List(t.Context(), "example.org")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range sets {
		if r.Name == name && r.Type == typ {
			got = r.Values
		}
	}
	if strings.Join(got, ",") != strings.Join(values, ",") {
		t.Errorf("%s: %s %s is %q, want %q", why, name, typ, got, values)
	}
}

func (dns *externalDNS) wantNoRecord(t *testing.T, why, name, typ string) {
	t.Helper()
	dns.wantRecord(t, why, name, typ)
}

// requestNothing deletes all objects, and synchronizes several times.
func (dns *externalDNS) requestNothing(t *testing.T) {
	t.Helper()
	dns.request(t)
}

// heritage returns the value of an ownership record.
func heritage(owner, resource string) string {
	return "heritage=external-dns,external-dns/owner=" + owner + ",external-dns/resource=" + resource
}

// external-dns does not find the ownership records of TXT records by their names. It must still be able to change and delete the records.
func TestPublishedTXTRecordIsUpdated(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{TXTPrefix: "_owner-%{record_type}."})
	dns.request(t, record("TXT", "_spf.example.org", "v=spf1 ip4:192.0.2.1 -all"))
	dns.wantRecord(t, "published", "_spf.example.org", "TXT", "v=spf1 ip4:192.0.2.1 -all")
	dns.request(t, record("TXT", "_spf.example.org", "v=spf1 ip4:192.0.2.2 -all"))
	dns.wantRecord(t, "changed", "_spf.example.org", "TXT", "v=spf1 ip4:192.0.2.2 -all")
	dns.requestNothing(t)
	dns.wantNoRecord(t, "removed", "_spf.example.org", "TXT")
	dns.wantNoRecord(t, "removed", "_owner-txt._spf.example.org", "TXT")
}

// An ownership value is also found if its TXT record has an unrelated value, which is kept.
func TestOwnershipRecordWithOtherValues(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{}, a("www.example.org", "192.0.2.1"),
		record("TXT", "www.example.org", "google-site-verification=abc", heritage("hub", "crd/shop/www")))
	dns.request(t, a("www.example.org", "192.0.2.2"))
	dns.wantRecord(t, "changed", "www.example.org", "A", "192.0.2.2")
	dns.wantRecord(t, "unrelated value", "www.example.org", "TXT", "google-site-verification=abc", heritage("hub", "crd/shop/www"))
}

// No record is published if the ownership record of another owner exists: external-dns could never change the record.
func TestNothingIsPublishedBesideAnotherOwner(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{TXTPrefix: "_owner-%{record_type}."},
		record("TXT", "_owner-a.svc.example.org", heritage("cluster-a", "ingress/x/y")))
	dns.request(t, a("good.example.org", "192.0.2.5"), a("svc.example.org", "192.0.2.4"))
	dns.wantRecord(t, "unrelated name", "good.example.org", "A", "192.0.2.5")
	dns.wantNoRecord(t, "refused", "svc.example.org", "A")
	if log := dns.rig.log.String(); !strings.Contains(log, `_owner-a.svc.example.org already exists and names owner \"cluster-a\"`) {
		t.Errorf("the log does not say why:\n%s", log)
	}
}

// With the default prefix, the ownership record of a zone's own name is outside the zone.
func TestZoneNameNeedsAPrefixWithADot(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{})
	dns.request(t, a("example.org", "192.0.2.1"))
	if log := dns.rig.log.String(); !strings.Contains(log, "set external-dns's --txt-prefix to a value that contains %{record_type}") {
		t.Errorf("the log does not say what to do:\n%s", log)
	}
	dns.config.TXTPrefix = "_owner-%{record_type}."
	dns.request(t, a("example.org", "192.0.2.1"))
	dns.wantRecord(t, "with a dot", "example.org", "A", "192.0.2.1")
}

func TestRecordsMigrateToANewOwnerID(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{TXTOwnerID: "old"})
	dns.request(t, a("www.example.org", "192.0.2.1"))
	dns.config.TXTOwnerID, dns.config.TXTOwnerOld = "new", "old"
	dns.request(t, a("www.example.org", "192.0.2.2"))
	dns.wantRecord(t, "changed", "www.example.org", "A", "192.0.2.2")
	dns.wantRecord(t, "taken over", "a-www.example.org", "TXT", heritage("new", "crd/shop/www.example.org"))
}

// A deleted ownership record is created again, and the record is deleted with its object.
func TestDeletedOwnershipRecordIsRestored(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{})
	remove := func(name string) {
		sets, err := dns.zones["public"].List(t.Context(), "example.org")
		if err != nil {
			t.Fatal(err)
		}
		for i := range sets {
			if sets[i].Name == name {
				if err := dns.zones["public"].Apply(t.Context(), "example.org", []backend.Change{{Old: &sets[i]}}); err != nil {
					t.Fatal(err)
				}
			}
		}
	}

	both := eps{a("www.example.org", "192.0.2.1"), a("api.example.org", "192.0.2.1")}
	dns.request(t, both...)
	remove("a-www.example.org")
	remove("a-api.example.org")
	dns.synchronize(t)
	dns.request(t, a("www.example.org", "192.0.2.2"))
	dns.wantRecord(t, "changed", "www.example.org", "A", "192.0.2.2")
	dns.wantRecord(t, "written anew", "a-www.example.org", "TXT", heritage("hub", "crd/shop/www.example.org"))
	dns.wantNoRecord(t, "removed", "api.example.org", "A")
}

// A restored backup of the zone has names whose objects were deleted. They are deleted again.
func TestNameRestoredFromBackupIsDeleted(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{})
	dns.request(t, a("www.example.org", "192.0.2.1"))
	dns.requestNothing(t)
	dns.wantNoRecord(t, "deleted", "www.example.org", "A")
	dns.put("www.example.org", "A", "192.0.2.1")
	dns.put("a-www.example.org", "TXT", heritage("hub", "crd/shop/www.example.org"))
	dns.requestNothing(t)
	dns.wantNoRecord(t, "deleted again", "www.example.org", "A")
}

// Names that external-dns skips silently are logged once, counted, and added to the notes.
func TestNamesOfOtherOwnersAreReported(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{TXTPrefix: "_owner-%{record_type}."},
		a("nobodys.example.org", "192.0.2.1"),
		// This ownership record lacks the prefix, so external-dns does not find it. The other two names have none.
		a("moved.example.org", "192.0.2.1"), record("TXT", "a-moved.example.org", heritage("hub", "crd/shop/moved.example.org")),
		record("CNAME", "alias.example.org", "elsewhere.example.net"))
	dns.request(t, a("nobodys.example.org", "192.0.2.2"), a("moved.example.org", "192.0.2.2"),
		a("alias.example.org", "192.0.2.2"), a("good.example.org", "192.0.2.2"))
	dns.wantRecord(t, "left alone", "nobodys.example.org", "A", "192.0.2.1")

	log := dns.rig.log.String()
	for _, want := range []string{
		"run `spokedns takeover nobodys.example.org`\" view=public record=\"nobodys.example.org A\"", `record="alias.example.org CNAME"`,
		`ownership record a-moved.example.org names owner \"hub\"`,
	} {
		if n := strings.Count(log, want); n != 1 {
			t.Errorf("%q is in the log %d times", want, n)
		}
	}
	if got := dns.rig.counter(t, "spokedns_names_left_alone", "reason", "without owner"); got != 2 {
		t.Errorf("%v names without an owner are counted", got)
	}

	got := strings.Join(dns.rig.Notes(), "\n")
	if !strings.Contains(got, "view public: 1 names have records that external-dns does not own (another owner or prefix). "+
		"`spokedns explain NAME` says how to correct each one") {
		t.Errorf("notes: %s", got)
	}

	// A record without an owner is no problem if it already has the requested value.
	dns.request(t, a("nobodys.example.org", "192.0.2.1"), a("good.example.org", "192.0.2.2"))
	if got := dns.rig.Notes(); len(got) > 0 {
		t.Errorf("the notes remain although no record is outdated: %q", got)
	}
}

// With very many names, a webhook searches for outdated records only every ten seconds. `spokedns plan` has finished by then, so
// Config.Thorough makes the webhook search in every synchronization.
func TestThoroughComparesInEveryAdjust(t *testing.T) {
	s := one()
	s.change = func(c *view.Config) { c.Thorough = true }
	dns := newExternalDNS(t, s, externaldns.Config{TXTOwnerID: "hub", ManagedDNSRecordTypes: []string{"A"}})
	dns.put("nobodys.example.org", "A", "192.0.2.1")
	all := eps{a("nobodys.example.org", "192.0.2.2")}
	for i := range 10_000 {
		all = append(all, a(fmt.Sprintf("n%d.example.org", i), "192.0.2.2"))
	}
	dns.request(t, all...)
	if got := dns.rig.Explain("nobodys.example.org"); len(got) != 1 || got[0].State != status.LeftAlone {
		t.Errorf("got %+v, want it left alone", got)
	}
}

// Names with ownership records of another prefix are reported at once, because external-dns would never find them.
func TestAnotherPrefixIsReported(t *testing.T) {
	// external-dns writes ownership records without a prefix, but the webhook is configured with one.
	dns := withExistingRecords(t, externaldns.Config{})
	dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "hub", TXTPrefix: "_owner-%{record_type}."})
	dns.configure(t, one())
	dns.request(t, a("www.example.org", "192.0.2.1"), a("api.example.org", "192.0.2.1"))
	dns.webhook = view.Switch{} // restarts the webhook
	dns.configure(t, one())
	if _, err := dns.webhook.Records(t.Context()); err != nil {
		t.Fatal(err)
	}
	const want = `2 names have ownership records with another prefix, such as a-www.example.org`
	if log := dns.rig.log.String(); strings.Count(log, want) != 1 || !strings.Contains(log, `externalDNS.txtPrefix to \"\"`) {
		t.Errorf("the log does not say %q once:\n%s", want, log)
	}
	if notes := dns.rig.Notes(); len(notes) != 1 || !strings.Contains(notes[0], want) {
		t.Errorf("notes: %q", notes)
	}

	// The correction: external-dns and the ownership records get the prefix, too.
	dns.config.TXTPrefix = "_owner-%{record_type}."
	dns.put("_owner-a.www.example.org", "TXT", heritage("hub", "crd/shop/www.example.org"))
	dns.put("_owner-a.api.example.org", "TXT", heritage("hub", "crd/shop/api.example.org"))
	if _, err := dns.webhook.Records(t.Context()); err != nil {
		t.Fatal(err)
	}
	if notes := dns.rig.Notes(); len(notes) > 0 {
		t.Errorf("the notes remain after the correction: %q", notes)
	}
}

// unreadable is a backend that fails in List while err is set.
type unreadable struct {
	backend.Backend
	err error
}

func (u *unreadable) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	if u.err != nil {
		return nil, u.err
	}
	return u.Backend.List(ctx, zone)
}

// external-dns logs only the status of the response if a server cannot be read, so the notes and the page of zones must show the cause.
func TestUnreadableServerIsInTheNotes(t *testing.T) {
	server := &unreadable{err: errors.New("BADSIG")}
	s := one()
	s.wrap = func(b backend.Backend) backend.Backend {
		server.Backend = b
		return server
	}
	r := start(t, s)
	if _, err := r.Records(t.Context()); err == nil {
		t.Fatal("no error")
	}

	notes := r.Notes()
	if len(notes) != 1 || !strings.Contains(notes[0], "changes have been paused since") || !strings.Contains(notes[0], "BADSIG") {
		t.Errorf("notes: %q", notes)
	}

	page := func() string {
		t.Helper()
		var b strings.Builder
		if err := r.ZoneTable().Write(&b); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}

	if got := page(); !strings.Contains(got, "unreadable since") || !strings.Contains(got, "BADSIG") {
		t.Errorf("the page of zones is\n%s", got)
	}
	server.err = nil
	r.records(t)
	if notes := r.Notes(); len(notes) > 0 {
		t.Errorf("it can be read again, and is still noted: %q", notes)
	}
	if got := page(); strings.Contains(got, "BADSIG") {
		t.Errorf("it can be read again, and the page of zones is\n%s", got)
	}
}

// replace manually replaces a record with one of another type.
func (dns *externalDNS) replace(t *testing.T, name, oldType, newType, value string) {
	t.Helper()
	sets, err := dns.zones["public"].List(t.Context(), "example.org")
	if err != nil {
		t.Fatal(err)
	}
	for i := range sets {
		if sets[i].Name == name && sets[i].Type == oldType {
			if err := dns.zones["public"].Apply(t.Context(), "example.org", []backend.Change{{Old: &sets[i]}}); err != nil {
				t.Fatal(err)
			}
		}
	}
	dns.put(name, newType, value)
}

// A user replaces an address by a CNAME, or a CNAME by an address. That is reported once, and the requested record is restored if the
// ownership record names its object. If no object requests the name any more, the new record is kept.
func TestManuallyReplacedTypeIsRestored(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		dns := withExistingRecords(t, externaldns.Config{TXTPrefix: "_owner-%{record_type}."})
		dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "hub", TXTPrefix: "_owner-%{record_type}."})
		dns.configure(t, one())
		host := a("host.example.org", "192.0.2.1")
		alias := record("CNAME", "alias.example.org", "lb.example.net")
		gone := a("gone.example.org", "192.0.2.1")
		dns.request(t, host, alias, gone)
		dns.replace(t, "host.example.org", "A", "CNAME", "elsewhere.example.net")
		dns.replace(t, "alias.example.org", "CNAME", "A", "192.0.2.9")
		dns.replace(t, "gone.example.org", "A", "CNAME", "elsewhere.example.net")
		if restarted {
			dns.webhook = view.Switch{} // restarts the webhook
			dns.configure(t, one())
		}
		dns.request(t, host, alias)
		dns.wantRecord(t, "restored", "host.example.org", "A", "192.0.2.1")
		dns.wantNoRecord(t, "deleted", "host.example.org", "CNAME")
		dns.wantRecord(t, "restored", "alias.example.org", "CNAME", "lb.example.net")
		dns.wantNoRecord(t, "deleted", "alias.example.org", "A")
		dns.wantRecord(t, "not requested", "gone.example.org", "CNAME", "elsewhere.example.net")
		if n := strings.Count(dns.rig.log.String(), "the record was replaced manually"); n != 2 {
			t.Errorf("two replacements are logged %d times:\n%s", n, dns.rig.log)
		}
		if notes := dns.rig.Notes(); len(notes) > 0 {
			t.Errorf("the notes remain after the correction: %q", notes)
		}
	}
}

// An object is deleted while external-dns takes ownership of a manual record. The record is not deleted.
func TestManualRecordIsKeptWithoutObject(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{TXTPrefix: "_owner-%{record_type}."})
	dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "hub", TXTPrefix: "_owner-%{record_type}."})
	dns.configure(t, one())
	dns.request(t, a("host.example.org", "192.0.2.1"))
	dns.replace(t, "host.example.org", "A", "CNAME", "elsewhere.example.net")
	dns.synchronize(t)
	dns.synchronize(t)
	dns.requestNothing(t)
	dns.wantRecord(t, "made by hand", "host.example.org", "CNAME", "elsewhere.example.net")
	if changes := dns.synchronize(t); changes != nil {
		t.Errorf("external-dns does not converge: %v", changes)
	}
}

// An old ownership record does not allow replacing a manual record if another object requests the name now.
func TestOldOwnershipRecordOfAnotherObject(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{}, record("CNAME", "www.example.org", "elsewhere.example.net"),
		record("TXT", "a-www.example.org", heritage("hub", "ingress/shop/gone")))
	dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "hub"})
	dns.configure(t, one())
	dns.request(t, a("www.example.org", "192.0.2.1"))
	dns.wantRecord(t, "made by hand", "www.example.org", "CNAME", "elsewhere.example.net")
}

// An old ownership record does not allow replacing a record that another external-dns owns.
func TestRecordOfAnotherInstanceIsNotReplaced(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{},
		record("CNAME", "www.example.org", "lb.example.net"),
		record("TXT", "cname-www.example.org", heritage("spoke", "crd/x/y")),
		record("TXT", "a-www.example.org", heritage("hub", "crd/shop/www")))
	dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "hub"})
	dns.configure(t, one())
	dns.request(t, a("www.example.org", "192.0.2.1"))
	dns.wantRecord(t, "foreign record", "www.example.org", "CNAME", "lb.example.net")
	if log := dns.rig.log.String(); !strings.Contains(log, `cname-www.example.org names owner \"spoke\"`) {
		t.Errorf("the log does not name the owner:\n%s", log)
	}
}

// reordering is a backend that reverses every second listing.
type reordering struct {
	backend.Backend
	listings int
}

func (r *reordering) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	all, err := r.Backend.List(ctx, zone)
	r.listings++
	if r.listings%2 == 0 {
		all = slices.Clone(all)
		slices.Reverse(all)
	}
	return all, err
}

func TestANameOfAnotherOwnerIsReportedInAnyOrderOfItsRecords(t *testing.T) {
	dns := withExistingRecords(t, externaldns.Config{}, a("www.example.org", "192.0.2.1"), record("AAAA", "www.example.org", "2001:db8::1"))
	dns.zones["public"] = &reordering{Backend: dns.zones["public"]}
	dns.configure(t, one())
	dns.request(t, record("CNAME", "www.example.org", "lb.example.net"))
	if got := dns.rig.Explain("www.example.org"); got[0].State != status.LeftAlone {
		t.Errorf("got %+v, want the name left alone", got)
	}
}
