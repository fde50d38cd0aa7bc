package detect

import (
	"fmt"
	"net/netip"
)

// Confirming requires several consecutive rounds with the same result before an address changes. It is a value: Next returns the state
// after another round.
type Confirming struct {
	Current   netip.Addr // the published address; invalid if it is unknown
	Inherited bool       // another leader or node has detected Current, and this leader has not confirmed it yet
	Candidate netip.Addr // the new address of the last rounds
	Seen      int        // consecutive rounds that agreed on Candidate
}

// Next returns the state after a round with decision d, and the decision to publish. rounds is how many consecutive rounds must agree on a
// new address. Replacing an inherited address takes one more round, because other nodes may have other Internet connections. If the router
// reports the new address, too, it takes one round less.
//
// The returned decision is Verified only if its address is the current one. While a change is not confirmed yet, it is Holding with the
// current address.
func (c Confirming) Next(d Decision, rounds int, router netip.Addr) (Confirming, Decision) {
	if d.Status != Verified {
		c.Candidate = netip.Addr{}
		c.Seen = 0
		d.Addr = c.Current
		return c, d
	}
	if d.Addr == c.Current {
		return Confirming{Current: c.Current}, d
	}

	if d.Addr != c.Candidate {
		c.Candidate = d.Addr
		c.Seen = 0
	}
	c.Seen++
	need := c.need(rounds, router)
	if c.Seen >= need {
		return Confirming{Current: d.Addr}, d
	}
	d.Status = Holding
	d.Addr = c.Current
	d.Reason += fmt.Sprintf(", seen in %d of %d rounds", c.Seen, need)
	return c, d
}

// Waiting reports whether a change has to be confirmed by another round.
func (c Confirming) Waiting() bool { return c.Seen > 0 }

// need returns how many rounds must agree on Candidate.
func (c Confirming) need(rounds int, router netip.Addr) int {
	if c.Inherited && c.Current.IsValid() {
		rounds++
	}
	if router == c.Candidate {
		rounds--
	}
	return max(rounds, 1)
}
