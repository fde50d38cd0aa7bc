package limit

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
)

// inputOf returns a zone with a record for each byte, which chooses its namespace, its age, and whether and why it is not requested.
func inputOf(records []byte) Input {
	in := Input{Limit: Limit{Share: 0.5, Always: 2}, Now: time.Unix(1e9, 0), DeleteAfter: 30 * time.Second}
	all, lasting := map[string]int{}, map[string]int{}
	for i, b := range records {
		d := Deletion{Key: backend.Key{Name: fmt.Sprint(i)}, Namespace: fmt.Sprint(b & 1), RRsets: 1, Kind: Kind(b >> 2 % 8)}
		d.Since, d.IsLimited, d.IsYoung = in.Now, true, b&2 != 0 || d.Kind == ShortLived
		if all[d.Namespace]++; !d.IsYoung {
			lasting[d.Namespace]++
		}
		if d.Kind <= Excluded {
			in.Unrequested = append(in.Unrequested, d)
		}
	}
	in.IsRequested = func(backend.Key) bool { return false }
	in.Count = func(_ string, onlyLasting bool) (map[string]int, int) {
		if onlyLasting {
			return lasting, sumOf(lasting)
		}
		return all, sumOf(all)
	}
	return in
}

func checkStep(t rapid.TB, records []byte) {
	in := inputOf(records)
	before := slices.Clone(in.Unrequested)
	blocked := State{}.Next(in).Blocked
	if !slices.Equal(before, in.Unrequested) {
		t.Fatalf("the input has changed")
	}

	// Young names that stay release no lasting one.
	const youngAndRequested = 7<<2 | 2
	diluted := State{}.Next(inputOf(append(slices.Clone(records), slices.Repeat([]byte{youngAndRequested}, 100)...))).Blocked
	onlyLasting := slices.Clone(records)
	for i, b := range records {
		if b&2 != 0 || Kind(b>>2%8) == ShortLived {
			onlyLasting[i] = youngAndRequested
		}
	}
	for key := range (State{}).Next(inputOf(onlyLasting)).Blocked {
		isSpared := slices.ContainsFunc(in.Unrequested, func(d Deletion) bool { return d.Key == key && d.Kind == Excluded })
		if _, found := diluted[key]; !found && !isSpared {
			t.Errorf("young names release %v", key)
		}
	}

	// Short-lived names are no losses.
	in.Deleted = slices.DeleteFunc(slices.Clone(in.Unrequested), func(d Deletion) bool { return d.Kind != ShortLived })
	for i := range in.Deleted {
		in.Deleted[i].Key.Type = "deleted"
	}
	if again := (State{lastLoss: in.Now}).Next(in).Blocked; !maps.Equal(blocked, again) {
		t.Errorf("after short-lived losses, %v are blocked instead of %v", again, blocked)
	}
}

func TestYoungNamesMakeNoDifferenceLater(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { checkStep(t, rapid.SliceOfN(rapid.Byte(), 0, 30).Draw(t, "records")) })
}

func FuzzStep(f *testing.F) {
	f.Add([]byte{0, 0, 0, 4, 4, 8, 12, 16, 28})
	f.Fuzz(func(t *testing.T, records []byte) { checkStep(t, records) })
}
