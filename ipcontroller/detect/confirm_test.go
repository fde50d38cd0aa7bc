package detect_test

import (
	"net/netip"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/ipcontroller/detect"
)

func TestConfirming(t *testing.T) {
	const A, B, C = "8.26.56.26", "93.184.215.14", "5.9.10.11"
	for _, tt := range []struct {
		name      string
		current   string // "" if unknown
		inherited bool
		router    string
		rounds    string // A, B, C: verified; h: holding; x: ambiguous
		published string // address after each round; "." for none, lower case if not verified
	}{
		{name: "the same address", current: "A", rounds: "A A", published: "A A"},
		{name: "the first address", rounds: "A A A", published: ". A A"},
		{name: "a change", current: "A", rounds: "B B B", published: "a B B"},
		{name: "a change seen once", current: "A", rounds: "B A B A", published: "a A a A"},
		{name: "two new addresses alternate", current: "A", rounds: "B C B C C", published: "a a a a C"},
		{name: "a change interrupted by a round without a quorum", current: "A", rounds: "B h B B", published: "a a a B"},
		{name: "a change interrupted by an ambiguous round", current: "A", rounds: "B x B B", published: "a a a B"},
		{name: "no quorum ever", current: "A", rounds: "h x h", published: "a a a"},
		{name: "nothing known and no quorum", rounds: "h x", published: ". ."},
		{name: "another leader's address", current: "A", inherited: true, rounds: "A B B", published: "A a B"},
		{name: "another leader's address differs", current: "A", inherited: true, rounds: "B B B", published: "a a B"},
		{name: "another leader's address, no quorum first", current: "A", inherited: true, rounds: "h B B B", published: "a a a B"},
		{name: "no address of another leader", inherited: true, rounds: "B B", published: ". B"},
		{name: "the router agrees", current: "A", router: "B", rounds: "B", published: "B"},
		{name: "the router reports a third address", current: "A", router: "C", rounds: "B B", published: "a B"},
		{name: "the router agrees, another leader's address", current: "A", inherited: true, router: "B", rounds: "B B", published: "a B"},
		{name: "the router alone decides nothing", current: "A", router: "B", rounds: "h h", published: "a a"},
	} {
		addrs := map[string]netip.Addr{"A": addr(A), "B": addr(B), "C": addr(C), "": {}}
		c := detect.Confirming{Current: addrs[tt.current], Inherited: tt.inherited}
		var published []string
		for r := range strings.FieldsSeq(tt.rounds) {
			d := detect.Decision{Status: detect.Verified, Addr: addrs[r], Reason: "a reason"}
			switch r {
			case "h":
				d = detect.Decision{Status: detect.Holding, Addr: c.Current}
			case "x":
				d = detect.Decision{Status: detect.Ambiguous, Addr: c.Current}
			}
			const requiredRounds = 2
			c, d = c.Next(d, requiredRounds, addrs[tt.router])

			letter := "."
			for l, a := range addrs {
				if a == d.Addr && a.IsValid() {
					letter = l
				}
			}
			if d.Status != detect.Verified {
				letter = strings.ToLower(letter)
			}
			if d.Addr != c.Current {
				t.Errorf("%s: published %v, current %v", tt.name, d.Addr, c.Current)
			}
			wantAmbiguous := r == "x"
			isAmbiguous := d.Status == detect.Ambiguous
			if isAmbiguous != wantAmbiguous {
				t.Errorf("%s: %s became %s", tt.name, r, d.Status)
			}
			published = append(published, letter)
		}
		if got := strings.Join(published, " "); got != tt.published {
			t.Errorf("%s: published %s, want %s", tt.name, got, tt.published)
		}
	}
}

// An address becomes current only after the required number of consecutive rounds, and a known address never becomes unknown.
func TestConfirmingProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := []netip.Addr{addr("8.26.56.26"), addr("93.184.215.14"), addr("5.9.10.11")}
		rounds := rapid.IntRange(1, 4).Draw(t, "rounds")
		c := detect.Confirming{Inherited: rapid.Bool().Draw(t, "inherited")}
		if rapid.Bool().Draw(t, "known") {
			c.Current = all[0]
		}

		// Verified is repeated, so that runs of verified rounds are common.
		statuses := rapid.SampledFrom([]detect.Status{detect.Verified, detect.Verified, detect.Verified, detect.Holding, detect.Ambiguous})
		consecutive := 0
		var last netip.Addr
		for range rapid.IntRange(1, 30).Draw(t, "n") {
			d := detect.Decision{Status: statuses.Draw(t, "status")}
			if d.Status == detect.Verified {
				d.Addr = rapid.SampledFrom(all).Draw(t, "addr")
			}
			if d.Status == detect.Verified && d.Addr == last {
				consecutive++
			} else {
				consecutive = 1
				last = d.Addr
			}

			before := c
			var out detect.Decision
			c, out = c.Next(d, rounds, netip.Addr{})
			need := rounds
			if before.Inherited && before.Current.IsValid() {
				need++
			}
			confirmed := d.Status == detect.Verified && consecutive >= need
			verifiesAnotherAddress := out.Status == detect.Verified && out.Addr != d.Addr
			switch {
			case before.Current.IsValid() && !c.Current.IsValid():
				t.Fatal("a known address got lost")
			case c.Current != before.Current && !confirmed:
				t.Fatalf("changed after %d rounds of %d", consecutive, need)
			case confirmed && d.Addr != before.Current && c.Current != d.Addr:
				t.Fatalf("not changed after %d rounds", consecutive)
			case out.Addr != c.Current || verifiesAnotherAddress:
				t.Fatalf("published %+v with %+v", out, c)
			}
		}
	})
}
