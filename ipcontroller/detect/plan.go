package detect

import (
	"cmp"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// Plan configures a Detector for one family. Config.Plans creates it from the settings.
type Plan struct {
	Family  Family
	Sources []Source // the sources that vote
	Router  Source   // queried in addition, without a vote; nil if there is none
	Static  bool     // the address is configured
	Need    int      // number of providers that must agree
	Rounds  int      // consecutive rounds, which query all sources, that must agree on a new address

	Binding Binding // of the queries to providers
	Probe   bool    // providers get canaries even while the router confirms the address, which it may keep on a dead line

	Mode       wanip.Mode // how the IPv6 address is detected, for the ConfigMap
	PrefixBits int        // length of the prefix, if known

	Canary      time.Duration // minimum time between queries of single sources
	Audit       time.Duration // time between rounds while no result differs
	Confirm     time.Duration // time between a round that has found a new address and the confirming round
	RouterEvery time.Duration // time between queries of the router
	PerOperator int           // maximum number of queries to a provider in an hour
}

func (p Plan) withDefaults() Plan {
	p.Need = cmp.Or(p.Need, 3)
	p.Rounds = cmp.Or(p.Rounds, 2)
	p.Canary = cmp.Or(p.Canary, 30*time.Second)
	p.Audit = cmp.Or(p.Audit, 15*time.Minute)
	p.Confirm = cmp.Or(p.Confirm, 4*time.Second)
	p.RouterEvery = cmp.Or(p.RouterEvery, time.Second)
	p.PerOperator = cmp.Or(p.PerOperator, 28)
	return p
}

// changesPerHour is how many address changes an hour can be confirmed without delay within the query budget, Plan.PerOperator.
const changesPerHour = 2

// pace returns the interval between canaries, which are queries of a single source, given the number of usable providers. The interval is
// at least Canary, and longer if the budget requires it. The budget reserves queries for rounds that confirm a change, and a tenth of the
// rest for retrying failed canaries with another source.
func (p Plan) pace(usableProviders int) time.Duration {
	providers, maxSourcesPerProvider := countExternalProviders(p.Sources)
	if providers == 0 {
		return p.Canary // local sources have no budget
	}
	if usableProviders == 0 {
		usableProviders = providers // if no provider is usable, canaries go to all of them
	}

	// These are queries to one provider in an hour. With the defaults, 4 of 28 are reserved, and 24 are left.
	neededForChanges := changesPerHour * p.Rounds * maxSourcesPerProvider
	reserved := min(neededForChanges, p.PerOperator/2)
	leftForCanaries := max(p.PerOperator-reserved, 1)

	canariesPerHour := leftForCanaries * usableProviders
	const hourWithRetries = time.Hour + time.Hour/10 // spreading the canaries over 66 minutes leaves the tenth for retries
	return max(p.Canary, hourWithRetries/time.Duration(canariesPerHour))
}

// countExternalProviders returns the number of providers outside the site, and the highest number of sources that one of them has.
func countExternalProviders(sources []Source) (providers, maxSourcesPerProvider int) {
	sourceCounts := map[string]int{}
	for _, s := range sources {
		if id := s.Identity(); id.Via.external() {
			sourceCounts[id.Operator]++
			maxSourcesPerProvider = max(maxSourcesPerProvider, sourceCounts[id.Operator])
		}
	}
	return len(sourceCounts), maxSourcesPerProvider
}

// maxReusableAge returns how long the answer of a canary can be used in a round: one and a half times as long as until the same source is
// queried again, but at most half the time between audits.
func (p Plan) maxReusableAge() time.Duration {
	providers, _ := countExternalProviders(p.Sources)
	cycle := p.pace(providers) * time.Duration(len(p.Sources))
	return min(cycle+cycle/2, p.Audit/2)
}
