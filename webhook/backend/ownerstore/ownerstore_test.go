package ownerstore_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/backend/ownerstore"
)

const zone = "example.org"

var errKilled = errors.New("killed")

// world is a service and a store. The program is killed at one of their writes.
type world struct {
	ownerstore.Service // nil: the methods below suffice
	zones              *memory.Backend
	data               []byte
	writesLeft         int    // negative: no limit
	refused            string // a name whose changes fail
}

func newWorld(t rapid.TB) *world {
	zones, err := memory.New(memory.Config{Zones: []string{zone}})
	if err != nil {
		t.Fatal(err)
	}
	return &world{zones: zones, writesLeft: -1}
}

func registry() ownership.Registry {
	return ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "home", TXTPrefix: "_owner-%{record_type}."})
}

func (w *world) start() *ownerstore.Backend { return ownerstore.New(w, w, registry()) }

func (*world) Limits() backend.Limits                               { return backend.Limits{Types: []string{"A", "AAAA", "CNAME"}} }
func (*world) UsesCache() bool                                      { return false }
func (*world) Refresh(context.Context, string, []backend.Key) error { return nil }
func (*world) String() string                                       { return "the test" }

func (w *world) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	return w.zones.List(ctx, zone)
}

func (w *world) mayWrite() bool {
	if w.writesLeft == 0 {
		return false
	}
	w.writesLeft--
	return true
}

func (w *world) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	if !w.mayWrite() {
		return errKilled
	}
	var refusal error
	if i := slices.IndexFunc(changes, func(c backend.Change) bool { return c.Key().Name == w.refused }); i >= 0 {
		refusal = &backend.Error{Kind: backend.Rejected, Key: changes[i].Key(), Err: errors.New("refused")}
		changes = slices.Delete(changes, i, i+1)
	}
	return errors.Join(refusal, w.zones.Apply(ctx, zone, changes))
}

func (w *world) Edit(_ context.Context, edit func([]byte) ([]byte, error)) error {
	data, err := edit(w.data)
	if err != nil || bytes.Equal(data, w.data) {
		return err
	}
	if !w.mayWrite() {
		return errKilled
	}
	w.data = data
	return nil
}

func address(name string, values ...string) *backend.RRset {
	if len(values) == 0 {
		return nil
	}
	return &backend.RRset{Key: backend.Key{Name: name, Type: "A"}, Values: values}
}

func ownershipOf(r *backend.RRset, object string) *backend.RRset {
	if r == nil {
		return nil
	}
	key := backend.Key{Name: registry().TextName(r.Name, r.Type), Type: "TXT"}
	return &backend.RRset{Key: key, Values: []string{registry().Text() + ",external-dns/resource=" + object}}
}

// unit returns the changes with which external-dns replaces one record by another.
func unit(before, after *backend.RRset) []backend.Change {
	record := backend.Change{Old: before, New: after}
	return []backend.Change{record, {Old: ownershipOf(before, "service/a/b"), New: ownershipOf(after, "service/a/b"), Unit: record.Group()}}
}

// find returns the address of a name, and whether it has an ownership record.
func find(t rapid.TB, b backend.Backend, name string) (record *backend.RRset, isOwned bool) {
	records, err := b.List(context.Background(), zone)
	if err != nil {
		t.Fatal(err)
	}
	for i, r := range records {
		if r.Name == name {
			record = &records[i]
		}
		isOwned = isOwned || r.Name == registry().TextName(name, "A")
	}
	return record, isOwned
}

func TestARecordIsOwnedIfWeHaveWrittenIt(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t)
		b, isManual := w.start(), map[string]bool{}
		names := rapid.SampledFrom([]string{"a." + zone, "a-a." + zone, zone})
		t.Repeat(map[string]func(*rapid.T){
			"external-dns": func(t *rapid.T) {
				name := names.Draw(t, "name")
				values := rapid.SampledFrom([][]string{nil, {"10.0.0.1"}, {"10.0.0.2"}, {"10.0.0.1", "10.0.0.2"}}).Draw(t, "values")
				before, isOwned := find(t, b, name)
				if before == nil && values == nil || before != nil && !isOwned {
					return
				}
				changes := unit(before, address(name, values...))
				if before != nil && values != nil && rapid.Bool().Draw(t, "failover") {
					changes = changes[:1]
				}
				w.writesLeft, isManual[name] = rapid.IntRange(-3, 2).Draw(t, "writes"), false
				if err := b.Apply(context.Background(), zone, changes); errors.Is(err, errKilled) {
					b = w.start()
				} else if after, _ := find(t, w, name); err != nil || !after.Same(address(name, values...)) {
					t.Fatalf("the service has %v: %v", after, err)
				}
				w.writesLeft = -1
			},
			"user": func(t *rapid.T) {
				name := names.Draw(t, "name")
				values := rapid.SampledFrom([][]string{nil, {"10.0.0.9"}, {"10.0.0.1", "10.0.0.9"}}).Draw(t, "values")
				if before, _ := find(t, w, name); before != nil || values != nil {
					if err := w.zones.Apply(context.Background(), zone, []backend.Change{{Old: before, New: address(name, values...)}}); err != nil {
						t.Fatal(err)
					}
				}
				isManual[name] = true
			},
			"restart": func(*rapid.T) { b = w.start() },
			"": func(t *rapid.T) {
				for name := range isManual {
					if record, isOwned := find(t, b, name); isOwned != (record != nil && !isManual[name]) {
						t.Fatalf("%s has %v; is owned: %t, is manual: %t", name, record, isOwned, isManual[name])
					}
				}
			},
		})
	})
}

func TestChangesThatAreRefused(t *testing.T) {
	const name = "app." + zone
	ours, manual := address(name, "10.0.0.1", "10.0.0.2"), address(name, "10.0.0.1")
	for what, c := range map[string]struct {
		changes []backend.Change
		want    backend.Kind
	}{
		"a part of our values":  {unit(nil, ours), backend.Conflict},
		"our values":            {unit(nil, manual), backend.Conflict},
		"an update":             {unit(manual, ours), backend.Conflict},
		"a deletion":            {unit(manual, nil), backend.Conflict},
		"a text without record": {unit(nil, address("other."+zone, "10.0.0.1"))[1:], backend.Rejected},
	} {
		w := newWorld(t)
		b := w.start()
		find(t, b, name)
		w.zones.Put(zone, *manual)
		err := b.Apply(t.Context(), zone, slices.Concat(c.changes, unit(nil, address("new."+zone, "10.0.0.1"))))
		record, isOwned := find(t, b, name)
		_, isOtherOwned := find(t, b, "new."+zone)
		if len(backend.Errors(err)) != len(c.changes) || backend.KindOf(err) != c.want || !record.Same(manual) || isOwned || !isOtherOwned {
			t.Errorf("%s: got %v, the record %v, owned: %t, and the other name is owned: %t", what, err, record, isOwned, isOtherOwned)
		}
	}
}

func TestAnotherProcessTakesOverAManualRecord(t *testing.T) {
	w, manual := newWorld(t), address("nas."+zone, "10.0.0.9")
	running := w.start()
	find(t, running, manual.Name)
	w.zones.Put(zone, *manual)
	if _, isOwned := find(t, running, manual.Name); isOwned || !running.IsManual(manual.Key) {
		t.Fatal("the record must count as manual")
	}
	err := w.start().Apply(t.Context(), zone, unit(nil, manual)[1:])
	if _, isOwned := find(t, running, manual.Name); err != nil || !isOwned || running.IsManual(manual.Key) {
		t.Errorf("the record must be ours: %v", err)
	}
}

func TestAManualRecordWithOurFormerValueIsNotOurs(t *testing.T) {
	w, stuck, deleted, edited := newWorld(t), address("a."+zone, "10.0.0.1"), address("b."+zone, "10.0.0.1"), address("c."+zone, "10.0.0.1")
	b := w.start()
	if err := b.Apply(t.Context(), zone, slices.Concat(unit(nil, stuck), unit(nil, deleted), unit(nil, edited))); err != nil {
		t.Fatal(err)
	}
	w.refused = stuck.Name
	if err := b.Apply(t.Context(), zone, slices.Concat(unit(stuck, nil), unit(deleted, nil))); len(backend.Errors(err)) != 2 {
		t.Errorf("got %v, want the errors of a record and its ownership record", err)
	}
	w.zones.Put(zone, *address(edited.Name, "10.0.0.9"))
	find(t, b, edited.Name)
	for _, r := range []*backend.RRset{stuck, deleted, edited} {
		w.zones.Put(zone, *r)
		if _, isOwned := find(t, b, r.Name); isOwned != (r == stuck) {
			t.Errorf("%s is owned: %t", r.Name, isOwned)
		}
	}
}

func TestADeletedStoreIsWrittenAgain(t *testing.T) {
	w, record := newWorld(t), address("app."+zone, "10.0.0.1")
	b := w.start()
	err := b.Apply(t.Context(), zone, unit(nil, record))
	w.data = nil
	find(t, b, record.Name)
	if _, isOwned := find(t, w.start(), record.Name); err != nil || !isOwned {
		t.Errorf("the record must be ours: %v", err)
	}
}

func TestEntriesOfVanishedRecordsEndAfterADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, record := newWorld(t), address("app."+zone, "10.0.0.1")
		b := w.start()
		for day, wantOwned := range []bool{true, true, false} {
			changes := unit(nil, address(fmt.Sprint("day", day, ".", zone), "10.0.0.1"))
			if day == 0 {
				changes = unit(nil, record)
			}
			err := b.Apply(t.Context(), zone, changes)
			w.zones.Put(zone, *record)
			_, isOwned := find(t, b, record.Name)
			if err := errors.Join(err, w.zones.Apply(t.Context(), zone, []backend.Change{{Old: record}})); err != nil || isOwned != wantOwned {
				t.Errorf("day %d: the returned record is owned: %t, %v", day, isOwned, err)
			}
			time.Sleep(24 * time.Hour)
		}
	})
}

func compressed(text string) []byte {
	var data bytes.Buffer
	z := gzip.NewWriter(&data)
	_, _ = z.Write([]byte(text))
	_ = z.Close()
	return data.Bytes()
}

const version1 = `{"version": 1, "records": [
	{"name": "app.example.org", "type": "A", "values": ["10.0.0.1"], "ownershipName": "_owner-a.app.example.org",
	 "ownership": ["heritage=external-dns,external-dns/owner=home"], "day": "2027-01-06"},
	{"name": "nas.example.org", "type": "A", "manual": true}]}`

func TestFormatVersion1(t *testing.T) {
	w := newWorld(t)
	w.data = compressed(version1)
	w.zones.Put(zone, *address("app."+zone, "10.0.0.1"))
	b := w.start()
	if _, isOwned := find(t, b, "app."+zone); !isOwned || !b.IsManual(backend.Key{Name: "nas." + zone, Type: "A"}) {
		t.Error("want one owned and one manual record")
	}
}

func TestNothingIsWrittenBesideDataThatIsNotUnderstood(t *testing.T) {
	for want, data := range map[string][]byte{
		"invalid header":          []byte(version1),
		"unexpected EOF":          compressed(version1)[:60],
		"has version 2":           compressed(`{"version": 2}`),
		"has no ownership record": compressed(`{"version": 1, "records": [{"name": "a", "type": "A", "values": ["10.0.0.1"]}]}`),
	} {
		w := newWorld(t)
		w.data, w.writesLeft = data, 0
		_, listErr := w.start().List(t.Context(), zone)
		for _, err := range []error{listErr, w.start().Apply(t.Context(), zone, unit(nil, address(zone, "10.0.0.1")))} {
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
}

func FuzzStoredData(f *testing.F) {
	f.Add(version1)
	f.Fuzz(func(t *testing.T, text string) {
		w, record := newWorld(t), address("new."+zone, "10.0.0.1")
		w.data = compressed(text)
		if w.start().Apply(t.Context(), zone, unit(nil, record)) != nil {
			return
		}
		if _, isOwned := find(t, w.start(), record.Name); !isOwned {
			t.Error("the new record is not ours")
		}
	})
}

func TestTenThousandNamesFitIntoAConfigMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	word := func(length int) string {
		letters := make([]byte, length)
		for i := range letters {
			letters[i] = byte('a' + random.IntN(26))
		}
		return string(letters)
	}
	const names = 10_000
	var changes []backend.Change
	for i := range names {
		name, object := word(20)+"."+zone, "httproute/"+word(12)+"/"+word(20)
		v4 := address(name, fmt.Sprintf("10.0.%d.%d", i/250, i%250))
		v6 := &backend.RRset{Key: backend.Key{Name: name, Type: "AAAA"}, Values: []string{fmt.Sprintf("fd00::%x", i+1)}}
		for _, r := range []*backend.RRset{v4, v6} {
			changes = append(changes, backend.Change{New: r}, backend.Change{New: ownershipOf(r, object), Unit: name})
		}
	}
	w := newWorld(t)
	if err := w.start().Apply(t.Context(), zone, changes); err != nil {
		t.Fatal(err)
	}
	records, err := w.start().List(t.Context(), zone)
	t.Logf("%d bytes", len(w.data))
	if err != nil || len(records) != len(changes) || len(w.data) > 1<<20 {
		t.Errorf("got %d of %d records from %d bytes: %v", len(records), len(changes), len(w.data), err)
	}
}
