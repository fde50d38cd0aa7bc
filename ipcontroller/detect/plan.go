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
func (p Plan) pace(providers int) time.Duration {
	operators := map[string]int{} // number of sources by external provider
	maxSources := 0               // the highest such number
	for _, s := range p.Sources {
		if id := s.Identity(); id.Via.external() {
			operators[id.Operator]++
			maxSources = max(maxSources, operators[id.Operator])
		}
	}
	if maxSources == 0 {
		return p.Canary
	}

	if providers == 0 {
		providers = len(operators) // if no provider is suitable, all providers are used
	}
	forChanges := changesPerHour * p.Rounds * maxSources
	reserved := min(forChanges, p.PerOperator/2)
	canariesPerHour := max(p.PerOperator-reserved, 1) * providers
	const hourWithRetries = time.Hour + time.Hour/10
	return max(p.Canary, hourWithRetries/time.Duration(canariesPerHour))
}

// recent returns how long the answer of a canary can be used in a round, which is a little longer than until the same source is queried
// again.
func (p Plan) recent() time.Duration {
	const allProviders = 0 // pace counts all providers if none is usable
	cycle := p.pace(allProviders) * time.Duration(len(p.Sources))
	return min(cycle+cycle/2, p.Audit/2)
}
