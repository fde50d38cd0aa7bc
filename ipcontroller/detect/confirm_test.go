package detect_test

import (
	"net/netip"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/ipcontroller/detect"
)

// Each case is a series of rounds. With the current address A, the rounds "B B" publish "a B": after the first round that agrees on B, A is
// kept without being verified. After the second one, B is published.
func TestConfirming(t *testing.T) {
	const requiredRounds = 2
	addrs := map[string]netip.Addr{"A": addr("8.26.56.26"), "B": addr("93.184.215.14"), "C": addr("5.9.10.11")}
	decisionOf := func(round string, current netip.Addr) detect.Decision {
		switch round {
		case "holding":
			return detect.Decision{Status: detect.Holding, Addr: current}
		case "ambiguous":
			return detect.Decision{Status: detect.Ambiguous, Addr: current}
		}
		return detect.Decision{Status: detect.Verified, Addr: addrs[round], Reason: "a reason"}
	}
	letterOf := func(d detect.Decision) string {
		for letter, a := range addrs {
			if a != d.Addr {
				continue
			}
			if d.Status != detect.Verified {
				return strings.ToLower(letter)
			}
			return letter
		}
		return "."
	}

	for _, tt := range []struct {
		name      string
		current   string // "" if unknown
		inherited bool
		router    string
		rounds    string // result of each round: the verified address, "holding" or "ambiguous"
		published string // address after each round; "." for none, lower case if not verified
	}{
		{name: "the same address", current: "A", rounds: "A A", published: "A A"},
		{name: "the first address", rounds: "A A A", published: ". A A"},
		{name: "a change", current: "A", rounds: "B B B", published: "a B B"},
		{name: "a change seen once", current: "A", rounds: "B A B A", published: "a A a A"},
		{name: "two new addresses alternate", current: "A", rounds: "B C B C C", published: "a a a a C"},
		{name: "a change interrupted by a round without a quorum", current: "A", rounds: "B holding B B", published: "a a a B"},
		{name: "a change interrupted by an ambiguous round", current: "A", rounds: "B ambiguous B B", published: "a a a B"},
		{name: "no quorum ever", current: "A", rounds: "holding ambiguous holding", published: "a a a"},
		{name: "nothing known and no quorum", rounds: "holding ambiguous", published: ". ."},
		{name: "another leader's address", current: "A", inherited: true, rounds: "A B B", published: "A a B"},
		{name: "another leader's address differs", current: "A", inherited: true, rounds: "B B B", published: "a a B"},
		{name: "another leader's address, no quorum first", current: "A", inherited: true, rounds: "holding B B B", published: "a a a B"},
		{name: "no address of another leader", inherited: true, rounds: "B B", published: ". B"},
		{name: "the router agrees", current: "A", router: "B", rounds: "B", published: "B"},
		{name: "the router reports a third address", current: "A", router: "C", rounds: "B B", published: "a B"},
		{name: "the router agrees, another leader's address", current: "A", inherited: true, router: "B", rounds: "B B", published: "a B"},
		{name: "the router alone decides nothing", current: "A", router: "B", rounds: "holding holding", published: "a a"},
	} {
		c := detect.Confirming{Current: addrs[tt.current], Inherited: tt.inherited}
		var published []string
		for r := range strings.FieldsSeq(tt.rounds) {
			d := decisionOf(r, c.Current)
			c, d = c.Next(d, requiredRounds, addrs[tt.router])
			if d.Addr != c.Current {
				t.Errorf("%s: published %v, current %v", tt.name, d.Addr, c.Current)
			}
			wantAmbiguous := r == "ambiguous"
			isAmbiguous := d.Status == detect.Ambiguous
			if isAmbiguous != wantAmbiguous {
				t.Errorf("%s: %s became %s", tt.name, r, d.Status)
			}
			published = append(published, letterOf(d))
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
		var last netip.Addr // the address that the previous round has verified, if any
		consecutive := 0    // rounds in a row that have verified it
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
			var published detect.Decision
			var noRouter netip.Addr
			c, published = c.Next(d, rounds, noRouter)
			need := rounds
			if before.Inherited && before.Current.IsValid() {
				need++ // replacing another leader's address takes one more round
			}
			confirmed := d.Status == detect.Verified && consecutive >= need
			verifiesAnotherAddress := published.Status == detect.Verified && published.Addr != d.Addr
			switch {
			case before.Current.IsValid() && !c.Current.IsValid():
				t.Fatal("a known address got lost")
			case c.Current != before.Current && !confirmed:
				t.Fatalf("changed after %d rounds of %d", consecutive, need)
			case confirmed && d.Addr != before.Current && c.Current != d.Addr:
				t.Fatalf("not changed after %d rounds", consecutive)
			case published.Addr != c.Current || verifiesAnotherAddress:
				t.Fatalf("published %+v with %+v", published, c)
			}
		}
	})
}
