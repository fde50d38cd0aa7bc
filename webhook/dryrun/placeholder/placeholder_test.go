package placeholder_test

import (
	"fmt"
	"net"
	"net/netip"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/dryrun/placeholder"
)

func placeholdersAreDistinctAndInTheSameRanges(t *rapid.T) {
	size := rapid.SampledFrom([]int{net.IPv4len, net.IPv6len}).Draw(t, "size")
	assumed, _ := netip.AddrFromSlice(rapid.SliceOfN(rapid.ByteRange(1, 254), size, size).Draw(t, "assumed"))
	const minHostBits = 3 // room for the assumed address, the known one, and five placeholders
	within := netip.PrefixFrom(assumed, rapid.IntRange(0, size*8-minHostBits).Draw(t, "bits")).Masked()
	// The input has the address that would be the first placeholder.
	known := placeholder.New(nil, []string{within.String()}).For(placeholder.Unknown{Assumed: assumed})
	set := placeholder.New([]string{known.String()}, []string{"public", within.String()})
	seen := map[netip.Addr]bool{known: true}

	for i := range 5 {
		u := placeholder.Unknown{Description: fmt.Sprint("balancer ", i), Assumed: assumed}
		a := set.For(u)
		isInSameRanges := within.Contains(a) && privateip.Is(a) == privateip.Is(assumed)
		if again := set.For(u); again != a {
			t.Fatalf("the placeholder changes from %s to %s", a, again)
		}
		if seen[a] || !isInSameRanges {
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
