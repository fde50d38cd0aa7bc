package backend_test

import (
	"errors"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestDecide(t *testing.T) {
	t.Parallel()
	set := func(ttl time.Duration, values ...string) *backend.RRset {
		return &backend.RRset{Key: backend.Key{Name: "www.example.org", Type: "A"}, TTL: ttl, Values: values}
	}
	one := set(time.Minute, "192.0.2.1")
	two := set(time.Minute, "192.0.2.2")
	three := set(time.Minute, "192.0.2.3")
	oneForAnHour := set(time.Hour, "192.0.2.1")
	oneForDefault := set(0, "192.0.2.1")
	withAttr := set(time.Minute, "192.0.2.1")
	withAttr.Attrs = map[string]string{"weight": "1"}
	const nothing, write, conflict = "nothing", "write", "conflict"

	for _, c := range []struct {
		name              string
		current, old, new *backend.RRset
		want              string
	}{
		{"create where nothing exists", nil, nil, one, write},
		{"create again", one, nil, one, nothing},
		{"create where another exists", two, nil, one, conflict},
		{"create where the same exists with another TTL", oneForAnHour, nil, one, write},
		{"create for the default TTL where the same exists", oneForAnHour, nil, oneForDefault, nothing},
		{"create where the same exists with other properties", withAttr, nil, one, conflict},
		{"update", one, one, two, write},
		{"update again", two, one, two, nothing},
		{"update where a third exists", three, one, two, conflict},
		{"update where nothing exists", nil, one, two, conflict},
		{"update of the TTL alone", one, one, oneForAnHour, write},
		{"update of one whose TTL someone changed", oneForAnHour, one, two, write},
		{"update of the properties alone", one, one, withAttr, write},
		{"delete", one, one, nil, write},
		{"delete again", nil, one, nil, nothing},
		{"delete of one whose TTL someone changed", oneForAnHour, one, nil, write},
		{"delete where another exists", two, one, nil, conflict},
	} {
		got, err := backend.Decide(c.current, backend.Change{Old: c.old, New: c.new})
		var wantErr error
		if c.want == conflict {
			wantErr = backend.ErrConflict
		}
		wantWrite := c.want == write
		if got != wantWrite || !errors.Is(err, wantErr) {
			t.Errorf("%s: %t, %v; want %s", c.name, got, err, c.want)
		}
	}
}

func TestDecideIsIdempotentAndOverwritesOnlyExpectedRecords(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		current := maybeSet(t, "current")
		change := backend.Change{Old: maybeSet(t, "old"), New: maybeSet(t, "new")}
		write, err := backend.Decide(current, change)
		if write && err != nil {
			t.Fatalf("both a write and %v", err)
		}

		after := current
		if write {
			after = change.New
		}
		again, errAgain := backend.Decide(after, change)
		failsOnlyFirst := err != nil && errAgain == nil
		failsOnlySecond := err == nil && errAgain != nil
		if again || failsOnlyFirst || failsOnlySecond {
			t.Errorf("the second time: %t, %v after %t, %v", again, errAgain, write, err)
		}
		if err == nil && !after.Same(change.New) {
			t.Errorf("no conflict, but %v exists and %v is wanted", after, change.New)
		}
		if write && !current.Same(change.Old) && !current.Same(change.New) {
			t.Errorf("%v would be overwritten, which is neither %v nor %v", current, change.Old, change.New)
		}
	})
}

func maybeSet(t *rapid.T, label string) *backend.RRset {
	if rapid.Bool().Draw(t, label+" is nil") {
		return nil
	}
	r := &backend.RRset{
		Key:    backend.Key{Name: "www.example.org", Type: "A"},
		TTL:    rapid.SampledFrom([]time.Duration{0, time.Minute, time.Hour}).Draw(t, label+" TTL"),
		Values: []string{rapid.SampledFrom([]string{"192.0.2.1", "192.0.2.2"}).Draw(t, label+" value")},
	}
	if rapid.Bool().Draw(t, label+" has properties") {
		r.Attrs = map[string]string{"weight": rapid.SampledFrom([]string{"1", "2"}).Draw(t, label+" weight")}
	}
	return r
}
