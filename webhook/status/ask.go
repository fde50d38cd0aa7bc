package status

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/parallel"
)

// Ask queries the DNS servers for the names, and adds their answers. Names are skipped if their backend cannot send DNS queries.
func (j *Judge) Ask(ctx context.Context, names []Name) {
	views := j.Knowledge().Views
	Ask(ctx, names, func(view string) backend.Asker {
		asker, _ := views.ByName[view].Backend.(backend.Asker)
		return asker
	})
}

// Ask is Judge.Ask with other servers. serversOf returns nil for a view that has none.
func Ask(ctx context.Context, names []Name, serversOf func(view string) backend.Asker) {
	var queries errgroup.Group
	for i := range names {
		n := &names[i]
		asker := serversOf(n.View)
		if asker == nil {
			continue
		}
		var types []string
		for _, r := range n.Records {
			types = append(types, r.Type)
		}
		types = slices.Compact(types)
		if len(types) == 0 {
			types = []string{endpoint.RecordTypeA}
		}

		queries.Go(parallel.Caught(func() error {
			for _, a := range asker.Ask(ctx, n.Zone, n.Host, types) {
				answer := Answer{Server: a.Server}
				for _, r := range a.RRsets {
					answer.Records = append(answer.Records, RecordOf(r))
				}
				if a.Err != nil {
					answer.Problem = a.Err.Error()
				}
				n.Answers = append(n.Answers, answer)
			}
			return nil
		}))
	}
	_ = queries.Wait() // errors are in the answers
}
