package view

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/synchronization"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Drained returns why external-dns may still have records to delete after all its sources were removed, or nil if it has deleted all
// records, and the webhook its heartbeats.
func (p *Provider) Drained() error {
	if err := recordsDrained(&p.synchronization, &p.writer.Failing, p.zones); err != nil {
		return err
	}
	// Beside another cluster with this owner ID, the names whose objects are not here are that cluster's.
	mayBeOwn := func(v deletion.Verdict) bool { return v.Cause == retention.OtherCluster && v.Ground != retention.Gone }
	if slices.ContainsFunc(p.deletions.Pending(time.Now()), mayBeOwn) {
		const message = "names of this cluster's objects are left, so uninstall now if another cluster needs them"
		return errorWithProblems(message, p.heartbeatMemory.Problems())
	}
	if p.heartbeats.Exist() {
		return errorWithProblems("the heartbeat of this owner ID still exists", p.heartbeatMemory.Problems())
	}
	return nil
}

func errorWithProblems(message string, problems []problem.Problem) error {
	parts := append([]string{message}, problem.Messages(problems)...)
	return errors.New(strings.Join(parts, ": "))
}

// recordsDrained returns why external-dns may still have records to delete, or nil.
func recordsDrained(state *synchronization.State, failing *write.FailingZones, lister *zones.Lister) error {
	if !state.IsIdle() {
		return errorWithProblems("external-dns has not deleted all its records yet", failing.Problems())
	}
	for _, b := range backendHealth(lister) {
		if b.Broken != "" || b.Waits > 0 {
			return fmt.Errorf("external-dns may have records in zones of view %s that cannot be read: %s",
				b.View, cmp.Or(b.Why, "see /zones"))
		}
	}
	return nil
}
