package externaldns

import (
	"fmt"
	"strings"
	"time"
)

// SideEffect is a flag, such as --policy=upsert-only, and the rest of a sentence about it.
type SideEffect struct{ Flag, Effect string }

func (e SideEffect) String() string { return "external-dns's " + e.Flag + " " + e.Effect }

// SideEffects describes the flags because of which records can differ from what objects and rules specify.
func (s *Selection) SideEffects() (all []SideEffect) {
	c := s.config
	for _, flag := range []struct {
		isSet  bool
		effect string
	}{
		{c.DryRun, "--dry-run is not passed on to webhooks, and prevents no change. For a dry run, set webhook.config.dryRun"},
		{c.Once, "--once ends it after one synchronization"},
		{c.Policy == "create-only", "--policy=create-only lets it update and delete no record"},
		{c.Policy == "upsert-only", "--policy=upsert-only lets it delete no record, unlike sync"},
		{c.Registry == "noop", "--registry=noop lets it change the records of other programs"},
		{c.Interval > time.Minute && !c.UpdateEvents, fmt.Sprintf("--interval delays changes by up to %s", c.Interval)},
		{c.TXTCacheInterval > 0, fmt.Sprintf("--txt-cache-interval hides changes in the zones for up to %s", c.TXTCacheInterval)},
		{c.ProviderCacheTime > 0, fmt.Sprintf("--provider-cache-time hides changes in the zones for up to %s", c.ProviderCacheTime)},
		{c.MinTTL > 0, fmt.Sprintf("--min-ttl sets %s for objects without a TTL, instead of the view's ttl", c.MinTTL)},
		{
			c.ForceDefaultTargets && len(c.DefaultTargets) > 0,
			"--force-default-targets replaces the addresses of all objects by " + strings.Join(c.DefaultTargets, ", "),
		},
	} {
		if flag.isSet {
			name, effect, _ := strings.Cut(flag.effect, " ")
			all = append(all, SideEffect{name, effect})
		}
	}
	return all
}
