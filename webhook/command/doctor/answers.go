package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/server/delegation"
)

// checkAnswers waits until the zone's name servers answer with a record.
func (z *zone) checkAnswers(ctx context.Context, want *backend.RRset) {
	var upToDate, outdated, unreachable []string
	wait := z.PropagationTime()
	if z.Wait != nil {
		wait = *z.Wait
	}
	await(ctx, wait, func() bool {
		upToDate, outdated, unreachable = z.askNameServers(ctx, want)
		return len(outdated) == 0
	})
	noNameServerResponds := len(upToDate)+len(outdated) == 0
	upToDate = append(upToDate, z.backendServersWith(ctx, want)...)
	if ctx.Err() != nil {
		return
	}

	// A server with several views can answer this computer from another view than the internal one that has the record.
	mayBeOtherView := !z.isPublic() && len(upToDate) > 0 && len(z.file.Views) > 1
	switch {
	case len(outdated) > 0 && mayBeOtherView:
		z.add(warning, "answers", "the test record is missing on "+strings.Join(outdated, ", "),
			"check transfers to these servers, unless they answer this computer from another view")
	case len(outdated) > 0:
		z.add(failed, "answers", fmt.Sprintf("after %s, the test record is missing on %s", wait, strings.Join(outdated, ", ")),
			"check transfers to secondaries, reloads of zone files, and that the backend writes to the zone and view of these servers")
	case len(upToDate) > 0:
		z.add(passed, "answers", "the test record is on "+strings.Join(upToDate, ", "), "")
	case len(unreachable) == 0:
		z.add(skipped, "answers", "the zone's name servers are unknown, or do not answer here", "")
	}

	if len(unreachable) == 0 {
		return
	}
	message := strings.Join(unreachable, ", ") + " cannot be queried from here"
	if noNameServerResponds {
		z.add(skipped, "answers", message, "")
	} else {
		z.add(warning, "answers", message+", although other name servers can", "check the server, its address, and firewalls")
	}
}

// backendServersWith returns the backend's own servers that answer with a record. The others are ignored, because a
// hidden primary need not allow queries.
func (z *zone) backendServersWith(ctx context.Context, want *backend.RRset) (servers []string) {
	asker, ok := z.Backend.(backend.Asker)
	if !ok {
		return nil
	}
	for _, answer := range asker.Ask(ctx, z.zone, want.Name, []string{want.Type}) {
		if len(answer.RRsets) > 0 && answer.RRsets[0].Same(want) {
			servers = append(servers, answer.Server)
		}
	}
	return servers
}

// askNameServers queries all addresses of the zone's name servers. A server is unreachable if none of its addresses responds.
func (z *zone) askNameServers(ctx context.Context, want *backend.RRset) (upToDate, outdated, unreachable []string) {
	var addresses []delegation.Server
	for _, s := range z.servers {
		addresses = append(addresses, s.Each()...)
	}
	values := make([][]string, len(addresses))
	errs := make([]error, len(addresses))
	var running sync.WaitGroup
	for i, s := range addresses {
		running.Go(func() { values[i], errs[i] = s.Texts(ctx, want.Name) })
	}
	running.Wait()

	// A server is removed from this list when one of its addresses responds.
	unreachable = slices.Compact(delegation.Names(z.servers))
	for i, s := range addresses {
		responded := errs[i] == nil || errors.Is(errs[i], delegation.ErrNotServed)
		if !responded {
			continue
		}
		unreachable = slices.DeleteFunc(unreachable, func(name string) bool { return name == s.Name })
		if slices.Equal(values[i], want.Values) {
			upToDate = append(upToDate, s.Name)
		} else {
			outdated = append(outdated, s.String())
		}
	}
	return slices.Compact(upToDate), outdated, unreachable
}
