package detect

import (
	"slices"
	"time"
)

// budget limits the external queries to each provider in an hour.
type budget struct {
	share int                    // maximum number of queries to a provider in an hour
	spent map[string][]time.Time // times of the queries in the last hour, by provider
}

// spend counts a query, or returns false if the provider's budget is used up.
func (b budget) spend(now time.Time, to Identity) bool {
	if !to.Via.external() {
		return true
	}
	spent := slices.DeleteFunc(b.spent[to.Operator], func(at time.Time) bool { return now.Sub(at) >= time.Hour })
	may := len(spent) < b.share
	if may {
		spent = append(spent, now)
	}
	b.spent[to.Operator] = spent
	return may
}

// refund removes the queries that were counted at a given time, because they have not left the site.
func (b budget) refund(at time.Time) {
	for provider, spent := range b.spent {
		b.spent[provider] = slices.DeleteFunc(spent, at.Equal)
	}
}
