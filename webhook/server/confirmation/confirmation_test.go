package confirmation_test

import (
	"crypto/rand"
	"errors"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"

	"github.com/spokedns/spokedns/webhook/server/confirmation"
	"github.com/spokedns/spokedns/webhook/server/statelease"
	"github.com/spokedns/spokedns/webhook/status"
)

func newStore() (*confirmation.Store, coordinationclient.LeaseInterface) {
	leases := fake.NewClientset().CoordinationV1().Leases("dns")
	return confirmation.NewStore(leases, "webhook"), leases
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestSettleKeepsOpenNamesAndLaterConfirmations(t *testing.T) {
	store, leases := newStore()
	ctx := t.Context()
	done, open := confirmation.Name{View: "public", Host: "a.example.org"}, confirmation.Name{View: "internal", Host: "a.example.org"}
	must(t, store.Add(ctx, "first", []confirmation.Name{done, open}))
	read, err := store.Read(ctx)
	must(t, err)
	must(t, store.Add(ctx, "second", []confirmation.Name{done}))
	must(t, store.Settle(ctx, read, []confirmation.Name{open}))

	read, err = store.Read(ctx)
	must(t, err)
	if len(read) != 2 || !read[0].Taken || read[1].Taken ||
		!slices.Equal(slices.Concat(read[0].Names(), read[1].Names()), []confirmation.Name{open, done}) {
		t.Fatalf("got %+v, want the open name of the first confirmation, and the second one unchanged", read)
	}

	must(t, store.Settle(ctx, read, nil))
	lease, err := leases.Get(ctx, "webhook", metav1.GetOptions{})
	if err != nil || len(lease.Annotations) > 0 {
		t.Errorf("got %v and the annotations %v, want none", err, lease.Annotations)
	}
}

func TestTooManyNamesAreRefused(t *testing.T) {
	store, _ := newStore()
	var names []confirmation.Name
	for range 10_000 {
		names = append(names, confirmation.Name{View: "public", Host: rand.Text()})
	}
	if err := store.Add(t.Context(), "", names); !errors.Is(err, confirmation.ErrFull) {
		t.Errorf("got %v, want ErrFull", err)
	}
}

func TestADamagedAnnotationConfirmsNothing(t *testing.T) {
	store, leases := newStore()
	lease := statelease.Lease{Leases: leases, Name: "webhook", Slot: statelease.Confirmations}
	must(t, lease.Write(t.Context(), `[{"hosts": {"public": ["a.example.org"]}}, {"hosts": 7}]`))
	if read, err := store.Read(t.Context()); err != nil || len(read) > 0 {
		t.Errorf("got %v, %v, want nothing", read, err)
	}
}

// The first text is that of the last release. It confirms every ground.
func TestTheGroundsOfNamesAreStored(t *testing.T) {
	store, leases := newStore()
	ctx := t.Context()
	lease := statelease.Lease{Leases: leases, Name: "webhook", Slot: statelease.Confirmations}
	must(t, lease.Write(ctx, `[{"by":"first","at":"2026-01-01T00:00:00Z","hosts":{"public":["old.example.org"]}}]`))
	seenAt := time.Date(2030, 1, 1, 0, 0, 0, 1, time.FixedZone("", 3600))
	added := confirmation.Of([]status.Name{
		{View: "public", Host: "a.example.org", Grounds: []string{"d", "edit-1"}},
		{View: "public", Host: "b.example.org", Grounds: []string{"g"}},
	}, seenAt)
	must(t, store.Add(ctx, "second", added))
	read, err := store.Read(ctx)
	must(t, err)
	open := append(added[1:], confirmation.Name{View: "public", Host: "old.example.org"})
	must(t, store.Settle(ctx, read, open))

	read, err = store.Read(ctx)
	must(t, err)
	if len(read) != 2 || !slices.Equal(slices.Concat(read[1].Names(), read[0].Names()), open) {
		t.Errorf("got %+v, want %+v", read, open)
	}
	if got := read[1].Hosts["public"]; !slices.Equal(got, []string{"a.example.org", "b.example.org"}) {
		t.Errorf("an earlier release reads the hosts %v", got)
	}
}
