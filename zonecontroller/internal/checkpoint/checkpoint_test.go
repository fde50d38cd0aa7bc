package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

func dnsZone(uid types.UID) *v1alpha1.DNSZone {
	return &v1alpha1.DNSZone{
		ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: "main", UID: uid}, Spec: v1alpha1.DNSZoneSpec{ZoneName: "example.org"},
	}
}

func text(values ...string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "TXT"}, TTL: time.Minute, Values: values}
}

// Every later release must read this ConfigMap.
func TestStoredFormat(t *testing.T) {
	api := fake.NewClientBuilder().WithObjects(&corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "home", Name: "spokedns-checkpoint-07b04285f8a2809b8c16d6b3e6479493-0"},
		Data: map[string]string{
			"zone.json": `{"uid":"second","ledger":"first","servers":[{"name":"dns/a","role":"Primary","serial":7}],` +
				`"dnssecPolicy":"default","dsRecords":["1 13 2 AB"],"signer":"dns/a"}`,
			"records": `team/www www.example.org TXT 60 "a \"b\"" "\xc8\n"` + "\n",
		},
	}).Build()
	c, err := NewStore(api, "home").Open(t.Context(), dnsZone("third"))
	if err != nil {
		t.Fatal(err)
	}
	zone := Zone{UID: "second", Ledger: "first", Servers: []Server{{Name: "dns/a", Role: v1alpha1.Primary, Serial: 7}}}
	zone.Signing = Signing{Policy: "default", Announced: []string{"1 13 2 AB"}, Signer: "dns/a"}
	records := Records{{Namespace: "team", Name: "www"}: text(`a "b"`, "\xc8\n")}
	if diff := cmp.Diff(zone, c.Zone()) + cmp.Diff(records, c.Records()); diff != "" {
		t.Error(diff)
	}
}

func TestSavedRecordsAreRead(t *testing.T) {
	ctx := t.Context()
	rapid.Check(t, func(t *rapid.T) {
		api := fake.NewClientBuilder().Build()
		store, records := NewStore(api, "home"), Records{}
		c, err := store.Open(ctx, dnsZone("first"))
		if err != nil {
			t.Fatal(err)
		}
		for range 4 {
			changeRecords(t, records)
			if err := c.Save(ctx, c.Zone(), records); err != nil {
				t.Fatal(err)
			}
			// After a restore, the DNSZone has a new UID, but its first UID still identifies the ledger.
			c, err = store.Open(ctx, dnsZone("second"))
			if err != nil || c.Zone().Ledger != "first" || !cmp.Equal(records, c.Records()) {
				t.Fatalf("another checkpoint is read than was saved: %v", err)
			}
		}
		if err := c.Drop(ctx); err != nil || len(versions(t, api)) > 0 {
			t.Errorf("after Drop: %v, %v", versions(t, api), err)
		}
	})
}

// changeRecords deletes an arbitrary third of the records, and then adds or replaces some. Large values cause several ConfigMaps.
func changeRecords(t *rapid.T, records Records) {
	maps.DeleteFunc(records, func(id types.NamespacedName, _ backend.RRset) bool { return len(id.Name)%3 == len(records)%3 })
	for range rapid.IntRange(0, 6).Draw(t, "changes") {
		name := strings.Repeat("r", rapid.IntRange(1, 8).Draw(t, "object"))
		large := strings.Repeat("x", rapid.SampledFrom([]int{0, 20 << 10, 48 << 10}).Draw(t, "size"))
		anyBytes := string(rapid.SliceOf(rapid.Byte()).Draw(t, "value"))
		records[types.NamespacedName{Namespace: "dns", Name: name}] = text(anyBytes, large)
	}
}

// versions returns the resourceVersion of each ConfigMap.
func versions(t rapid.TB, api client.Client) map[string]string {
	var list corev1.ConfigMapList
	if err := api.List(context.Background(), &list); err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, cm := range list.Items {
		all[cm.Name] = cm.ResourceVersion
	}
	return all
}

func TestOneChangeIsOneWrite(t *testing.T) {
	api, records := fake.NewClientBuilder().Build(), Records{}
	for i := range 5000 {
		records[types.NamespacedName{Namespace: "dns", Name: fmt.Sprint("r", i)}] = text("before")
	}
	c, err := NewStore(api, "home").Open(t.Context(), dnsZone("first"))
	if err = errors.Join(err, c.Save(t.Context(), c.Zone(), records)); err != nil {
		t.Fatal(err)
	}
	before := versions(t, api)
	records[types.NamespacedName{Namespace: "dns", Name: "r7"}] = text("after")
	if err := c.Save(t.Context(), c.Zone(), records); err != nil {
		t.Fatal(err)
	}
	written := versions(t, api)
	maps.DeleteFunc(written, func(name, version string) bool { return before[name] == version })
	if len(before) < 2 || len(written) != 1 {
		t.Errorf("%d of %d ConfigMaps were written, want one of several", len(written), len(before))
	}
}

func TestChangedRecordsStayAfterOthersWereDeleted(t *testing.T) {
	all, remaining, changed := Records{}, Records{}, Records{}
	for i := range 8 {
		id := types.NamespacedName{Namespace: "dns", Name: fmt.Sprint("r", i)}
		all[id] = text("before")
		if i%2 == 0 {
			remaining[id] = text("before")
			changed[id] = text("after")
		}
	}

	for range sampletest.Size(200) { // each round has another order of map iteration
		c, err := NewStore(nil, "home").Open(t.Context(), dnsZone("first"))
		if err != nil {
			t.Fatal(err)
		}
		for _, records := range []Records{all, remaining, changed} {
			if err := c.Save(t.Context(), c.Zone(), records); err != nil {
				t.Fatal(err)
			}
			if got := c.Records(); !cmp.Equal(got, records) {
				t.Fatalf("the checkpoint's %d records differ from the %d that were saved", len(got), len(records))
			}
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(`dns/www www.example.org TXT 60 "a" "b"` + "\n")
	f.Add(`dns/www www.example.org TXT 60 "a`)
	f.Fuzz(func(t *testing.T, lines string) {
		var c, again Checkpoint
		if c.decode(map[string]string{zoneKey: "{}", recordsKey: lines}) != nil {
			return
		}
		data, err := c.encode(0)
		if err = errors.Join(err, again.decode(data)); err != nil || !cmp.Equal(c.Records(), again.Records()) {
			t.Errorf("%q is written as %q: %v", lines, data, err)
		}
	})
}
