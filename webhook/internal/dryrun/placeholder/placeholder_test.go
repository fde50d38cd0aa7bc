package placeholder_test

import (
	"fmt"
	"net/netip"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/internal/base/privateip"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/placeholder"
)

func placeholdersAreDistinctAndInTheSameRanges(t *rapid.T) {
	size := rapid.SampledFrom([]int{4, 16}).Draw(t, "size")
	assumed, _ := netip.AddrFromSlice(rapid.SliceOfN(rapid.ByteRange(1, 254), size, size).Draw(t, "assumed"))
	within := netip.PrefixFrom(assumed, rapid.IntRange(0, size*8-3).Draw(t, "bits")).Masked()
	known := placeholder.New(nil, []string{within.String()}).For(placeholder.Unknown{Assumed: assumed})
	set := placeholder.New([]string{known.String()}, []string{"public", within.String()})
	seen := map[netip.Addr]bool{known: true}

	for i := range 5 {
		u := placeholder.Unknown{Description: fmt.Sprint("balancer ", i), Assumed: assumed}
		a := set.For(u)
		isInSameRanges := within.Contains(a) && privateip.Is(a) == privateip.Is(assumed)
		if seen[a] || a != set.For(u) || !isInSameRanges {
			t.Fatalf("%s stands for %s in %s, beside %v", a, assumed, within, seen)
		}
		seen[a] = true
		if got := set.Describe("(" + a.String() + "), " + known.String()); got != "("+u.Description+"), "+known.String() {
			t.Fatalf("%s is described as %s", a, got)
		}
		if got := set.Assumed([]string{a.String()}); got[0] != assumed.String() {
			t.Fatalf("%s is replaced with %s", a, got)
		}
	}
}

func TestPlaceholders(t *testing.T) { rapid.Check(t, placeholdersAreDistinctAndInTheSameRanges) }

func FuzzPlaceholders(f *testing.F) {
	f.Fuzz(rapid.MakeFuzz(placeholdersAreDistinctAndInTheSameRanges))
}

func TestSingleAddressHasNoPlaceholder(t *testing.T) {
	u := placeholder.Unknown{Assumed: netip.MustParseAddr("10.0.0.1")}
	if got := placeholder.New(nil, []string{"10.0.0.1"}).For(u); got != u.Assumed {
		t.Errorf("got %s, which a rule for %s does not match", got, u.Assumed)
	}
}
