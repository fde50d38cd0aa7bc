// Package ledger_test tests the ledger of zonecontroller on a real API server.
package ledger_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/ledger"
)

const namespace = "default"

// hosts returns the keys of numbered hosts. The number "to" is excluded.
func hosts(from, to int) []backend.Key {
	keys := make([]backend.Key, 0, to-from)
	for i := from; i < to; i++ {
		keys = append(keys, backend.Key{Name: fmt.Sprintf("host%05d.example.org", i), Type: "A"})
	}
	return keys
}

func TestLedgerOnAnAPIServer(t *testing.T) {
	t.Parallel()
	a, err := stack.ForTest(t).APIServer(t.Context(), stack.APIServerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.New(a.Config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Run("keys are added and removed", func(t *testing.T) { testLifecycle(t, c) })
	t.Run("two leaders lose no keys", func(t *testing.T) { testTwoLeaders(t, c) })
	t.Run("a former leader removes no keys", func(t *testing.T) { testSuccessor(t, c) })
	t.Run("a corrupt ConfigMap is reported", func(t *testing.T) { testCorruption(t, c) })
	t.Run("speed", func(t *testing.T) { logSpeed(t, c) })
}

// loadKeys reads a zone's keys with a new ledger, as another process would.
func loadKeys(t *testing.T, c client.Client, zone types.UID) []backend.Key {
	t.Helper()
	l := ledger.New(c, namespace)
	if err := l.Load(t.Context(), zone); err != nil {
		t.Fatal(err)
	}
	return l.Keys(zone)
}

func configMaps(t *testing.T, c client.Client, zone types.UID) []corev1.ConfigMap {
	t.Helper()
	var list corev1.ConfigMapList
	if err := c.List(t.Context(), &list, client.InNamespace(namespace), client.MatchingLabels{ledger.LabelZone: string(zone)}); err != nil {
		t.Fatal(err)
	}
	return list.Items
}

func testLifecycle(t *testing.T, c client.Client) {
	const zone = types.UID("6a1c7b5e-0000-4000-8000-000000000001")
	l := ledger.New(c, namespace)
	if err := l.Add(t.Context(), zone, hosts(0, 300)); err != nil {
		t.Fatal(err)
	}
	if got := loadKeys(t, c, zone); !slices.Equal(got, hosts(0, 300)) {
		t.Errorf("%d of 300 keys are found", len(got))
	}

	if err := l.Strike(t.Context(), zone, hosts(1, 300)); err != nil {
		t.Fatal(err)
	}
	if got := loadKeys(t, c, zone); !slices.Equal(got, hosts(0, 1)) {
		t.Errorf("%d keys are found, want one", len(got))
	}
	const shards = 16 // their ConfigMaps remain even without keys
	if n := len(configMaps(t, c, zone)); n != shards {
		t.Errorf("%d ConfigMaps, want %d", n, shards)
	}

	if err := l.Drop(t.Context(), zone); err != nil {
		t.Fatal(err)
	}
	if n := len(configMaps(t, c, zone)) + len(loadKeys(t, c, zone)); n != 0 {
		t.Errorf("%d ConfigMaps and keys are left", n)
	}
}

// testTwoLeaders adds keys to one zone from two ledgers at the same time.
func testTwoLeaders(t *testing.T, c client.Client) {
	const zone = types.UID("6a1c7b5e-0000-4000-8000-000000000002")
	var all sync.WaitGroup
	errs := make([]error, 2)
	for n := range errs {
		all.Go(func() {
			l := ledger.New(c, namespace)
			const keysPerLeader, batchSize = 200, 20
			first := n * keysPerLeader
			for i := first; i < first+keysPerLeader; i += batchSize {
				errs[n] = errors.Join(errs[n], l.Add(t.Context(), zone, hosts(i, i+batchSize)))
			}
		})
	}
	all.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	if got := loadKeys(t, c, zone); !slices.Equal(got, hosts(0, 400)) {
		t.Errorf("%d of 400 keys are found", len(got))
	}
}

// testSuccessor lets a former leader remove keys from ConfigMaps that its successor has changed.
func testSuccessor(t *testing.T, c client.Client) {
	const zone = types.UID("6a1c7b5e-0000-4000-8000-000000000004")
	if err := ledger.New(c, namespace).Add(t.Context(), zone, hosts(0, 400)); err != nil {
		t.Fatal(err)
	}
	old, successor := ledger.New(c, namespace), ledger.New(c, namespace)
	if err := errors.Join(old.Load(t.Context(), zone), successor.Add(t.Context(), zone, hosts(400, 500))); err != nil {
		t.Fatal(err)
	}
	var changed *ledger.Changed
	if err := old.Strike(t.Context(), zone, hosts(0, 400)); !errors.As(err, &changed) {
		t.Errorf("Strike after a successor has written: %v", err)
	}
	if got := loadKeys(t, c, zone); !slices.Equal(got, hosts(0, 500)) {
		t.Errorf("%d of 500 keys are found after it", len(got))
	}
}

func testCorruption(t *testing.T, c client.Client) {
	const zone = types.UID("6a1c7b5e-0000-4000-8000-000000000003")
	if err := ledger.New(c, namespace).Add(t.Context(), zone, hosts(0, 300)); err != nil {
		t.Fatal(err)
	}

	cm := configMaps(t, c, zone)[3] // any one of them
	for k, v := range cm.BinaryData {
		cm.BinaryData[k] = v[:len(v)/2]
	}
	if err := c.Update(t.Context(), &cm); err != nil {
		t.Fatal(err)
	}

	l := ledger.New(c, namespace)
	for _, err := range []error{l.Load(t.Context(), zone), l.Add(t.Context(), zone, hosts(300, 301))} {
		if err == nil || !strings.Contains(err.Error(), namespace+"/"+cm.Name) {
			t.Errorf("the error does not name ConfigMap %s: %v", cm.Name, err)
		}
	}
}

// logSpeed logs how long it takes to add, load and remove keys.
func logSpeed(t *testing.T, c client.Client) {
	for _, n := range []int{1, 1000, 10_000} {
		zone := types.UID(fmt.Sprintf("6a1c7b5e-0000-4000-8000-%012d", n+100)) // the offset avoids the UIDs of the other tests
		l := ledger.New(c, namespace)
		if err := l.Load(t.Context(), zone); err != nil {
			t.Fatal(err)
		}

		began := time.Now()
		if err := l.Add(t.Context(), zone, hosts(0, n)); err != nil {
			t.Fatal(err)
		}
		added := time.Since(began)

		began = time.Now()
		if len(loadKeys(t, c, zone)) != n {
			t.Errorf("not all of %d keys are found", n)
		}
		loaded := time.Since(began)

		size := 0
		for _, cm := range configMaps(t, c, zone) {
			for _, v := range cm.BinaryData {
				size += len(v)
			}
		}

		began = time.Now()
		if err := l.Strike(t.Context(), zone, hosts(0, n)); err != nil {
			t.Fatal(err)
		}
		t.Logf("%d keys: added in %s, loaded in %s, struck out in %s, %d bytes", n, added, loaded, time.Since(began), size)
	}
}
