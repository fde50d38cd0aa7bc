package simulation

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"slices"
	"time"

	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"

	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/server/confirmation"
	"github.com/spokedns/spokedns/webhook/status"
)

// confirmationPoll is how often the leader reads the confirmations.
const confirmationPoll = 2 * time.Second

// confirm does what `spokedns confirm` does: it asks the leader for the suspicious names and the waiting deletions of a namespace, or of
// all for "", and adds them to the Lease.
func (r *intentRun) confirm(ctx context.Context, namespace string) {
	all, chosen := r.listCurrent(ctx), r.list(ctx, status.Suspicious, namespace)
	if all.Health.Standby != "" || !all.Health.HasSynchronized {
		return // The command asks the user to try again.
	}
	waiting := r.list(ctx, status.Delayed, namespace)
	waiting.Names = slices.DeleteFunc(waiting.Names, func(n status.Name) bool { return len(n.Grounds) == 0 })
	r.locked(func() {
		r.checkListing(namespace, r.namesOf(all), r.namesOf(chosen))
		r.expectConfirmation(namespace, r.namesOf(all), slices.Concat(r.namesOf(chosen), r.namesOf(waiting)))
	})

	names := confirmation.Of(slices.Concat(chosen.Names, waiting.Names), time.Now())
	r.log.Info("CONFIRMATION", "names", names)
	if len(names) > 0 {
		leaseNamespace, lease := path.Split(all.Health.Lease)
		leases := must(coordinationclient.NewForConfig(r.api.config())).Leases(path.Clean(leaseNamespace))
		mustSucceed(confirmation.NewStore(leases, lease).Add(ctx, "user", names))
	}
}

// listCurrent waits, like a command that has started with the last change, for the suspicious names of a later synchronization. If it
// always waited for a new one, no confirmation would be written just before a synchronization.
func (r *intentRun) listCurrent(ctx context.Context) page.Names {
	const timeout, pollInterval, watchDelay = 2 * time.Minute, time.Second, time.Second
	for {
		names, waited := r.list(ctx, status.Suspicious, ""), r.elapsed()-r.changedAt
		isCurrent := names.Health.HasSynchronized && names.SecondsBehind < (waited-watchDelay).Seconds()
		if isCurrent || waited > timeout || r.hasLostOrLeaked() {
			return names
		}
		r.wait(pollInterval)
	}
}

func (r *intentRun) list(ctx context.Context, situation status.Situation, namespace string) (names page.Names) {
	query := url.Values{"situation": {string(situation)}, "namespace": {namespace}}
	request := httptest.NewRequestWithContext(ctx, http.MethodGet, "/names?"+query.Encode(), nil)
	request.Header.Set("Accept", "application/json")
	response := httptest.NewRecorder()
	page.Handler(r.leader().PageSource, "").ServeHTTP(response, request)
	mustSucceed(json.Unmarshal(response.Body.Bytes(), &names))
	return names
}

func (r *intentRun) namesOf(listed page.Names) (names []name) {
	for _, n := range listed.Names {
		i := slices.IndexFunc(r.Config.Views, func(v viewSettings) bool { return v.Name == n.View })
		names = append(names, name{r.Config.Views[i].Server, n.Host})
	}
	return names
}
