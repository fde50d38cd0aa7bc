package tenancy_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/tenancy"
)

const deleteAfter = 30 * time.Second

// claimants parses words such as "shop" or "shop:same:leaving". Earlier letters of the alphabet are older.
func claimants(words []string) (all []tenancy.Claimant) {
	for _, word := range words {
		parts := strings.Split(word, ":")
		is := func(trait string) bool { return slices.Contains(parts[1:], trait) }
		x := tenancy.Claimant{
			Namespace: parts[0], Name: word, Created: time.Unix(int64(word[0]), 0),
			IsLeaving: is("leaving"), IsImplied: is("implied"), IsBeside: is("beside"), LacksAnswer: is("pending"), Repeats: is("copy"),
		}
		switch {
		case is("same"):
			x.Match = tenancy.Identical
		case is("similar"):
			x.Match = tenancy.Includes
		case is("views"):
			x.Match = tenancy.SameViews
		case is("guard"):
			x.Guards = 1
		}
		if is("carrier") {
			x.Carries = []string{"shop"}
		}
		all = append(all, x)
	}
	return all
}

// play returns the owner after each moment of a history. A moment is the time since the last one, and its claimants. "(shop)" is awaited,
// and "shop!ops" has evicted ops.
func play(t *testing.T, history string, prevails bool) string {
	t.Helper()
	contest := tenancy.Contest{Now: time.Unix(1e9, 0), Delay: deleteAfter, HasAddress: true, Prevails: prevails}
	var owners []string
	for moment := range strings.SplitSeq(history, ",") {
		words := strings.Fields(moment)
		passed, err := time.ParseDuration(words[0])
		if err != nil {
			t.Fatal(err)
		}
		contest.Now, contest.Claimants = contest.Now.Add(passed), claimants(words[1:])
		out := contest.Decide()
		owner := strings.TrimSuffix(cmp.Or(out.Tenure.Owner, "-")+"!"+out.Tenure.Evicted, "!")
		if out.Holder < 0 && out.Tenure.Owner != "" {
			owner = "(" + owner + ")"
		}
		contest.Tenure, owners = out.Tenure, append(owners, owner)
	}
	return strings.Join(owners, " ")
}

func TestTheLaws(t *testing.T) {
	for name, c := range map[string]struct{ history, want string }{
		"the first one stays":           {"0s shop, 1s blog shop", "shop shop"},
		"the oldest gets a new name":    {"0s shop blog", "blog"},
		"a certificate comes last":      {"0s shop blog:implied", "shop"},
		"a replacement":                 {"0s shop, 1s blog shop, 1s blog, 29s blog shop:pending, 1h blog shop", "shop shop (shop) shop shop"},
		"a move":                        {"0s shop, 1s blog, 29s blog, 1s blog", "shop (shop) (shop) blog"},
		"a move with the same answer":   {"0s shop, 1s blog web:same", "shop web"},
		"a move with other settings":    {"0s shop, 1s blog web:similar, 30s blog web:similar", "shop (shop) web"},
		"a finalizer":                   {"0s shop, 1s blog shop:leaving, 30s blog shop:leaving, 1s blog shop:leaving", "shop shop blog blog"},
		"a finalizer without successor": {"0s shop, 1s shop:leaving, 2h blog:pending shop:leaving, 1s blog shop:leaving", "shop shop shop shop"},
		"a finalizer answers meanwhile": {"0s blog:pending web:leaving, 1m blog web:leaving, 30s blog web:leaving", "web web blog"},
		"a reinstallation": {
			"0s shop, 1s ops, 1m ops, 1m ops shop:pending, 1m ops shop, 1s shop", "shop (shop) ops ops shop!ops shop",
		},
		"a return to a late rival":       {"0s shop, 1s, 1m, 1m blog, 57m blog shop", "shop (shop) - blog shop!blog"},
		"a return to a free name":        {"0s shop, 1s, 1m, 1m blog shop:pending", "shop (shop) - shop"},
		"a name that is given up":        {"0s shop, 1s blog, 1m blog, 59m blog shop", "shop (shop) blog blog"},
		"no right for the interim":       {"0s shop, 1s ops:same, 1s web:same, 1s web shop, 1s ops shop", "shop ops web shop!web shop"},
		"a reinstallation after a move":  {"0s web, 1s shop:same, 1s ops, 1m ops, 1m ops shop", "web shop (shop) ops shop!ops"},
		"a TXT record is left":           {"0s shop, 1s shop:beside web:same, 1s shop:beside web, 1s shop web", "shop web web shop!web"},
		"a TXT record keeps the host":    {"0s shop, 1s shop:beside blog, 1h shop:beside blog", "shop shop shop"},
		"a TXT record is no return":      {"0s shop, 1s shop:beside web:same, 1s shop:beside zoo:same", "shop web zoo"},
		"a finalizer awaits a move":      {"0s shop, 1s shop:leaving ops, 1m shop:leaving ops web:views:pending", "shop shop shop"},
		"a TXT record is copied":         {"0s shop, 1s shop:beside, 9s shop:beside web:copy, 21s shop:beside web:copy", "shop shop shop web"},
		"a TXT record goes last":         {"0s shop, 1s shop:beside web, 30s web", "shop shop web"},
		"a move beside an internal path": {"0s shop, 1s ops web:views, 30s ops web:views", "shop (shop) web"},
		"a move beside the same answer":  {"0s shop, 1s ops:same web:same web:same:beside", "shop web"},
		"a carrier yields to its route":  {"0s network:carrier, 1s blog network:carrier shop, 1s blog network:carrier shop", "network shop shop"},
		"a carrier yields to no other":   {"0s network, 1s blog network", "network network"},
		"a carrier has a second object":  {"0s network, 1s network network:carrier shop", "network network"},
		"a carrier does not return":      {"0s network, 1s shop:same, 1s network:carrier shop", "network shop shop"},
		"a wildcard came first":          {"0s web, 1s shop:guard web", "web web"},
	} {
		if got := play(t, c.history, false); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
	if got := play(t, "0s blog, 1s blog shop:guard, 1s blog, 1m blog, 1s blog shop:guard", true); got != "blog shop (shop) blog shop!blog" {
		t.Errorf("a challenge: got %s", got)
	}
}

func TestEquallyOldNamespacesAreTied(t *testing.T) {
	for words, want := range map[string]string{
		"shop sky blog": "true []", "shop sky": "true [sky]", "shop sky:implied": "true []", "shop sky:carrier": "true []",
		"sa:carrier shop": "true []", "shop shop:beside": "false []",
	} {
		out := tenancy.Contest{Claimants: claimants(strings.Fields(words))}.Decide()
		if got := fmt.Sprint(out.IsOpen, out.Tied); got != want {
			t.Errorf("%s: got %s, want %s", words, got, want)
		}
	}
}

func drawClaimants(t *rapid.T) []tenancy.Claimant {
	word := rapid.Custom(func(t *rapid.T) string {
		traits := rapid.SliceOfN(rapid.SampledFrom(strings.Fields("same similar views copy leaving implied beside pending guard")), 0, 2)
		namespace := rapid.SampledFrom([]string{"blog", "network:carrier", "ops", "shop"}).Draw(t, "namespace")
		return strings.Join(append([]string{namespace}, traits.Draw(t, "traits")...), ":")
	})
	return claimants(rapid.SliceOfNDistinct(word, 0, 4, rapid.ID).Draw(t, "claimants"))
}

// In any history, the order of the claimants does not matter, and a title that is requested has a holder after the delay.
func TestDecisionsSettle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := tenancy.Contest{Now: time.Unix(1e9, 0), Delay: deleteAfter, Prevails: rapid.Bool().Draw(t, "prevails")}
		for range 6 {
			c.Now = c.Now.Add(rapid.SampledFrom([]time.Duration{0, time.Second, time.Minute, time.Hour}).Draw(t, "time"))
			c.Claimants = drawClaimants(t)
			out, shuffled := c.Decide(), c
			shuffled.Claimants = rapid.Permutation(c.Claimants).Draw(t, "order")
			if other := shuffled.Decide(); fmt.Sprint(other.Tenure) != fmt.Sprint(out.Tenure) {
				t.Fatalf("got %v and %v", out, other)
			}
			if out.Holder >= 0 && c.Claimants[out.Holder].Namespace != out.Tenure.Owner {
				t.Fatalf("the holder is not of the owner: %v", out)
			}
			c.Tenure = out.Tenure
			later := c
			later.Now = c.Now.Add(deleteAfter)
			if settled := later.Decide(); (settled.Holder >= 0) != (len(c.Claimants) > 0) {
				t.Fatalf("after the delay, got %v", settled)
			}
		}
	})
}

// Whatever others request, an owner with a living object that requests an address keeps a title that nobody has left within the hour.
func TestNobodyTakesATitleFromItsOwner(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := append(drawClaimants(t), tenancy.Claimant{Namespace: "web", LacksAnswer: rapid.Bool().Draw(t, "pending")})
		out := tenancy.Contest{Tenure: tenancy.Tenure{Owner: "web"}, Claimants: all, HasAddress: true}.Decide()
		if out.Tenure.Owner != "web" || out.Tenure.HasHistory() {
			t.Fatalf("got %v", out)
		}
	})
}
