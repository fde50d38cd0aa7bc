package ledger_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/ledger"
)

const uid = types.UID("0b4e5c2e-6a5f-4d5e-9a53-6d2f3f7c1d11")

// shards is the number of ConfigMaps of a zone that is large from the start.
const shards = 16

func key(line string) backend.Key {
	name, typ, _ := strings.Cut(line, " ")
	return backend.Key{Name: name, Type: typ}
}

func hosts(n int) []backend.Key {
	keys := make([]backend.Key, n)
	for i := range keys {
		keys[i] = backend.Key{Name: fmt.Sprintf("host%05d.example.org", i), Type: "A"}
	}
	return keys
}

// loaded returns the ledger that another process would read.
func loaded(t testing.TB, c *cluster) *ledger.Ledger {
	t.Helper()
	l := ledger.New(c, "dns")
	if err := l.Load(t.Context(), uid); err != nil {
		t.Fatal(err)
	}
	return l
}

func TestNextProcessFindsAddedRRsets(t *testing.T) {
	t.Parallel()
	c := newCluster()
	l := loaded(t, c)
	keys := append(hosts(1000), key(`my\032printer._ipp._tcp.example.org SRV`), key("example.org SOA"), key("*.apps.example.org TYPE65280"))
	if err := l.Add(t.Context(), uid, keys); err != nil {
		t.Fatal(err)
	}
	if n := len(c.stored()); n != shards || c.writes != shards {
		t.Errorf("%d ConfigMaps after %d writes, want 16 of both", n, c.writes)
	}

	next := loaded(t, c)
	if diff := cmp.Diff(l.Keys(uid), next.Keys(uid)); diff != "" || len(next.Keys(uid)) != len(keys) {
		t.Errorf("%d of %d are found (-known +found):\n%s", len(next.Keys(uid)), len(keys), diff)
	}
	for _, k := range keys {
		if !next.Has(uid, k) {
			t.Errorf("%s is not found", k)
		}
	}
	if next.Has(uid, key("host00000.example.org AAAA")) || next.Has("another zone", keys[0]) {
		t.Error("an RRset was found that was not added")
	}

	if err := l.Add(t.Context(), uid, keys); err != nil || c.writes != shards {
		t.Errorf("adding again: %d writes, want none more (%v)", c.writes-shards, err)
	}
	if err := next.Strike(t.Context(), uid, append(keys[1:], key("never.example.org A"))); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(keys[:1], loaded(t, c).Keys(uid)); diff != "" {
		t.Errorf("after all but one were removed (-want +got):\n%s", diff)
	}
}

func TestASmallZoneHasOneConfigMapUntilItGrows(t *testing.T) {
	t.Parallel()
	c := newCluster()
	l, keys := loaded(t, c), hosts(1000)
	for _, step := range []struct{ keys, configMaps int }{{10, 1}, {256, 1}, {257, 2}, {1000, shards + 1}} {
		if err := l.Add(t.Context(), uid, keys[:step.keys]); err != nil {
			t.Fatal(err)
		}
		if got := loaded(t, c).Keys(uid); !slices.Equal(got, keys[:step.keys]) || len(c.stored()) != step.configMaps {
			t.Errorf("%d of %d RRsets are in %d ConfigMaps, want %d", len(got), step.keys, len(c.stored()), step.configMaps)
		}
	}
	if err := l.Strike(t.Context(), uid, keys); err != nil || len(loaded(t, c).Keys(uid)) > 0 {
		t.Errorf("%d RRsets are left (%v)", len(loaded(t, c).Keys(uid)), err)
	}
}

// The first format has no ConfigMap for a small zone.
func TestASmallLedgerOfTheFirstFormatIsContinued(t *testing.T) {
	t.Parallel()
	c := newCluster()
	writeInFirstFormat(c)
	l, www := loaded(t, c), key("www.example.org A")
	if !l.Has(uid, www) {
		t.Fatal("the stored RRset is not found")
	}
	if err := errors.Join(l.Add(t.Context(), uid, hosts(3)), l.Strike(t.Context(), uid, []backend.Key{www})); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(hosts(3), loaded(t, c).Keys(uid)); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestAfterARollbackOnlyWhatTheEarlierReleaseHasTakenOverIsOurs(t *testing.T) {
	t.Parallel()
	c, www := newCluster(), key("www.example.org A")
	if err := loaded(t, c).Add(t.Context(), uid, []backend.Key{www, key("deleted.example.org A")}); err != nil {
		t.Fatal(err)
	}
	writeInFirstFormat(c)
	l, mail := loaded(t, c), key("www.example.org MX") // it is in the same ConfigMap, which is written in the current format again
	if err := l.Add(t.Context(), uid, []backend.Key{mail}); err != nil {
		t.Fatal(err)
	}
	for _, ours := range [][]backend.Key{l.Keys(uid), loaded(t, c).Keys(uid)} {
		if !slices.Equal(ours, []backend.Key{www, mail}) {
			t.Errorf("got %v", ours)
		}
	}
}

// writeInFirstFormat stores that the address of www.example.org is ours.
func writeInFirstFormat(c *cluster) {
	const name = "spokedns-ledger-" + string(uid) + "-8"
	c.objects["dns/"+name] = &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: name, ResourceVersion: "1"},
		BinaryData: map[string][]byte{"rrsets.gz": zip("spokedns ledger 1 " + string(uid) + " 8\nwww.example.org A\n")},
	}
}

func TestOneWritePerRecord(t *testing.T) {
	t.Parallel()
	c := newCluster()
	l := ledger.New(c, "dns") // Add reads the ledger itself
	if err := l.Add(t.Context(), uid, hosts(1)); err != nil {
		t.Fatal(err)
	}
	if err := l.Strike(t.Context(), uid, hosts(1)); err != nil {
		t.Fatal(err)
	}
	if c.writes != 2 {
		t.Errorf("%d writes to add and remove a record, want 2", c.writes)
	}
}

// TestBeginMakesNoRequest checks that Begin does not read the ledger, and that an existing one is kept.
func TestBeginMakesNoRequest(t *testing.T) {
	t.Parallel()
	c := newCluster()
	if err := loaded(t, c).Add(t.Context(), uid, hosts(50)); err != nil {
		t.Fatal(err)
	}
	l := ledger.New(c, "dns")
	l.Begin(uid)
	if n := len(l.Keys(uid)); n != 0 {
		t.Errorf("%d keys, although nothing was read", n)
	}
	if err := l.Add(t.Context(), uid, hosts(100)); err != nil {
		t.Fatal(err)
	}
	if n := len(loaded(t, c).Keys(uid)); n != 100 {
		t.Errorf("%d of 100 are found", n)
	}
}

func TestDropDeletesOnlyOneZone(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"loaded", "not loaded"} {
		c := newCluster()
		l := loaded(t, c)
		if err := errors.Join(l.Add(t.Context(), uid, hosts(100)), l.Add(t.Context(), "other", hosts(1))); err != nil {
			t.Fatal(err)
		}
		if how == "not loaded" {
			l = ledger.New(c, "dns")
		}
		if err := l.Drop(t.Context(), uid); err != nil {
			t.Fatal(err)
		}
		if left := c.stored(); len(left) != 1 || !strings.Contains(left[0], "other") || len(l.Keys(uid)) != 0 {
			t.Errorf("%s: %q are left, and %d keys", how, left, len(l.Keys(uid)))
		}
	}
}

func TestAddRejectsInvalidKeys(t *testing.T) {
	t.Parallel()
	c := newCluster()
	for _, k := range []backend.Key{
		{}, {Name: "a b", Type: "A"}, {Name: "a\nb", Type: "A"}, {Name: "a"}, {Name: "a", Type: "A", SetID: "blue"},
	} {
		if err := ledger.New(c, "dns").Add(t.Context(), uid, []backend.Key{key("fine A"), k}); err == nil || len(c.stored()) > 0 {
			t.Errorf("%q was stored (%v)", k, err)
		}
	}
}

func zip(text string) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = io.WriteString(w, text)
	_ = w.Close()
	return b.Bytes()
}

func TestErrorsNameInvalidConfigMaps(t *testing.T) {
	t.Parallel()
	c := newCluster()
	l := loaded(t, c)
	if err := l.Add(t.Context(), uid, hosts(300)); err != nil {
		t.Fatal(err)
	}
	const part = "spokedns-ledger-" + string(uid) + "-7" // an arbitrary shard
	cm := c.objects["dns/"+part]
	good := cm.BinaryData["rrsets.gz"]
	r, err := gzip.NewReader(bytes.NewReader(good))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	first, rest, _ := strings.Cut(string(text), "\n")

	for what, bad := range map[string][]byte{
		"nothing":               {},
		"no gzip":               []byte("host00001.example.org A\n"),
		"truncated":             good[:len(good)-5],
		"longer":                append(slices.Clone(good), 0),
		"a flipped bit":         slices.Replace(slices.Clone(good), 20, 21, good[20]^1),
		"no header":             zip(rest),
		"another version":       zip(strings.Replace(string(text), "ledger 1", "ledger 2", 1)),
		"another shard":         zip(strings.Replace(string(text), first, strings.TrimSuffix(first, "7")+"8", 1)),
		"names of other shards": zip(first + "\nwww.example.org A\nxxx.example.org A\nyyy.example.org A\n"),
		"half a line":           zip(strings.TrimSuffix(string(text), "\n")),
		"a line twice":          zip(first + "\n" + rest + rest),
		"no type":               zip(first + "\nwww.example.org\n"),
		"missing":               nil,
	} {
		cm.BinaryData["rrsets.gz"] = bad
		if bad == nil {
			delete(cm.BinaryData, "rrsets.gz")
		}
		known := len(l.Keys(uid))
		fresh := ledger.New(c, "dns")
		for _, err := range []error{
			fresh.Load(t.Context(), uid), fresh.Add(t.Context(), uid, hosts(1)), fresh.Strike(t.Context(), uid, hosts(1)),
			l.Load(t.Context(), uid),
		} {
			if err == nil || !strings.Contains(err.Error(), "dns/"+part) {
				t.Errorf("%s: the error does not name the ConfigMap: %v", what, err)
			}
		}
		if len(l.Keys(uid)) != known {
			t.Errorf("%s: the previous content was lost", what)
		}
	}
}

func TestConcurrentLeadersLoseNoRRsets(t *testing.T) {
	t.Parallel()
	c := newCluster()
	a, b := loaded(t, c), loaded(t, c)
	keys := hosts(600)
	if err := errors.Join(a.Add(t.Context(), uid, keys[:300]), b.Add(t.Context(), uid, keys[300:])); err != nil {
		t.Fatal(err)
	}
	if n := len(loaded(t, c).Keys(uid)); n != 600 {
		t.Errorf("%d of 600 are stored", n)
	}

	// Leader a has not read what b has added. So its first attempt removes nothing, and only reads the current content.
	err := a.Strike(t.Context(), uid, keys[:300])
	var changed *ledger.Changed
	if !errors.As(err, &changed) || changed.Zone != uid || len(changed.Shards) != shards {
		t.Fatalf("want all shards reported as changed by the other leader, got %v", err)
	}
	if n := len(a.Keys(uid)); n != 600 || len(loaded(t, c).Keys(uid)) != 600 {
		t.Errorf("%d are known after a conflict", n)
	}
	if err := a.Strike(t.Context(), uid, keys[:300]); err != nil {
		t.Errorf("a second call, with the current content: %v", err)
	}
}

func TestDeletedConfigMapsAreCreatedAgain(t *testing.T) {
	t.Parallel()
	c := newCluster()
	l := loaded(t, c)
	keys := hosts(300)
	if err := l.Add(t.Context(), uid, keys[:299]); err != nil {
		t.Fatal(err)
	}
	clear(c.objects) // deleted manually
	if err := l.Add(t.Context(), uid, keys); err != nil {
		t.Fatal(err)
	}
	if n := len(l.Keys(uid)); n != 300 {
		t.Errorf("%d of 300 are known", n)
	}

	// Add has created only the ConfigMap of the last key. Strike reports each other one as changed, and creates it at the second attempt.
	for _, k := range keys {
		if err := l.Strike(t.Context(), uid, []backend.Key{k}); !errors.As(err, new(*ledger.Changed)) {
			continue
		}
		if err := l.Strike(t.Context(), uid, []backend.Key{k}); err != nil {
			t.Fatal(err)
		}
	}
	if left := l.Keys(uid); len(left) != 0 {
		t.Errorf("%d are left", len(left))
	}
}

func TestConcurrentRequestsAreLimited(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		c.onRequest = func() { time.Sleep(time.Millisecond) }
		l := ledger.New(c, "dns")
		done := make(chan error)
		for i := range 20 {
			go func() { done <- l.Add(t.Context(), types.UID(fmt.Sprint(i)), hosts(300)) }()
		}
		for range 20 {
			if err := <-done; err != nil {
				t.Error(err)
			}
		}
		if c.maxSeen != 8 {
			t.Errorf("%d requests at once, want 8", c.maxSeen)
		}
	})
}

// TestNoPublishedRRsetIsLost lets two leaders change the ledger of one zone, while requests fail before or after they
// take effect, and processes are replaced at any time.
func TestNoPublishedRRsetIsLost(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		c := newCluster()
		c.fault = drawFaults(rt)
		leaders := []*ledger.Ledger{ledger.New(c, "dns"), ledger.New(c, "dns")}
		someKeys := rapid.SliceOfN(rapid.SampledFrom(hosts(30)), 1, 6)
		others := hosts(400)[30:][:rapid.SampledFrom([]int{0, 250, 300}).Draw(rt, "others")] // with 250, the first ConfigMap becomes full
		_ = leaders[0].Add(t.Context(), uid, others)                                         // the faults apply here, too
		m := model{t: rt, published: map[backend.Key]bool{}, gone: map[backend.Key]bool{}}

		for range rapid.IntRange(1, 30).Draw(rt, "steps") {
			n := rapid.IntRange(0, 1).Draw(rt, "leader")
			switch rapid.IntRange(0, 5).Draw(rt, "step") {
			case 0: // restart
				leaders[n] = ledger.New(c, "dns")
			case 1:
				m.load(t.Context(), leaders[n])
			case 2, 3:
				m.add(t.Context(), leaders[n], someKeys.Draw(rt, "added"))
			default:
				m.remove(t.Context(), leaders[n], someKeys.Draw(rt, "removed"))
			}
			m.check(loaded(t, c))
		}
	})
}

// drawFaults generates a repeating pattern of writes that work, are refused, or take effect but lose their response.
func drawFaults(t *rapid.T) func() (refused, lost bool) {
	const works, isRefused, isLost = 0, 1, 2
	outcomes := rapid.SliceOfN(rapid.SampledFrom([]int{works, works, works, works, isRefused, isLost}), 1, 40).Draw(t, "faults")
	writes := 0
	return func() (refused, lost bool) {
		outcome := outcomes[writes%len(outcomes)]
		writes++
		return outcome == isRefused, outcome == isLost
	}
}

// model performs the operations of leaders, and tracks what must be stored. An RRset in neither map may or may not be stored.
type model struct {
	t         *rapid.T
	published map[backend.Key]bool // successfully added, and not removed since
	gone      map[backend.Key]bool // successfully removed, and not added since
}

func (m model) load(ctx context.Context, leader *ledger.Ledger) {
	if err := leader.Load(ctx, uid); err != nil {
		m.t.Fatal(err)
	}
}

func (m model) add(ctx context.Context, leader *ledger.Ledger, keys []backend.Key) {
	loadsFirst := rapid.Bool().Draw(m.t, "fresh")
	if loadsFirst {
		m.load(ctx, leader)
	}
	known := leader.Keys(uid)
	err := leader.Add(ctx, uid, keys)
	for _, k := range keys {
		delete(m.gone, k)
		// Add skips an RRset that the leader already knows, although the other leader may have removed it since.
		mayBeStale := !loadsFirst && slices.Contains(known, k)
		if err == nil && !mayBeStale {
			m.published[k] = true
		}
	}
}

func (m model) remove(ctx context.Context, leader *ledger.Ledger, keys []backend.Key) {
	m.load(ctx, leader) // a leader removes only what it has just read
	err := leader.Strike(ctx, uid, keys)
	for _, k := range keys {
		delete(m.published, k)
		if err == nil {
			m.gone[k] = true
		}
	}
}

func (m model) check(stored *ledger.Ledger) {
	for k := range m.published {
		if !stored.Has(uid, k) {
			m.t.Fatalf("%s is published, but not in the ledger", k)
		}
	}
	for k := range m.gone {
		if stored.Has(uid, k) {
			m.t.Fatalf("%s was removed, but is in the ledger", k)
		}
	}
}

func FuzzLoad(f *testing.F) {
	c := newCluster()
	l := ledger.New(c, "dns")
	if err := l.Add(f.Context(), uid, hosts(300)); err != nil {
		f.Fatal(err)
	}
	cm := c.objects["dns/spokedns-ledger-"+string(uid)+"-7"]
	f.Add(cm.BinaryData["rrsets.gz"])
	f.Add(zip("spokedns ledger 1 " + string(uid) + " 7\n"))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, stored []byte) {
		c := newCluster()
		configMap := cm.DeepCopy()
		configMap.BinaryData["rrsets.gz"] = stored
		c.objects["dns/"+cm.Name] = configMap
		l := ledger.New(c, "dns")
		if l.Load(t.Context(), uid) != nil {
			if len(l.Keys(uid)) > 0 {
				t.Fatal("there are RRsets from an invalid ConfigMap")
			}
			return
		}

		// Stored again, the RRsets are the same.
		keys := l.Keys(uid)
		if err := l.Drop(t.Context(), uid); err != nil {
			t.Fatal(err)
		}
		if err := l.Add(t.Context(), uid, keys); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(keys, loaded(t, c).Keys(uid)); diff != "" {
			t.Fatalf("written again (-want +got):\n%s", diff)
		}
	})
}
