package view

import (
	"context"
	"errors"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/parallel"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// inServiceForm replaces endpoints by the form in which the view's service will store them, if the service defines that (see
// backend.Adjuster). Endpoints that a service rejects are returned as refusals.
func (f *fitter) inServiceForm(ctx context.Context, in []*endpoint.Endpoint) ([]*endpoint.Endpoint, []refusal, error) {
	if !slices.ContainsFunc(f.views.All, (*zones.View).HasAdjuster) {
		return in, nil, nil
	}

	pending, out := f.adjustments(in)
	var refused []refusal
	var mu sync.Mutex
	var calls errgroup.Group
	for _, a := range pending {
		calls.Go(parallel.Caught(func() error {
			sets, adjustErr := a.adjuster.Adjust(ctx, a.zone, a.sets)
			rejected, err := a.refusals(adjustErr)
			if err != nil {
				return err
			}
			adjusted := a.endpoints(f.views, sets)
			mu.Lock()
			defer mu.Unlock()
			out = append(out, adjusted...)
			refused = append(refused, rejected...)
			return nil
		}))
	}
	err := calls.Wait()
	slices.SortStableFunc(out, byKey) // the order of the responses is random
	return out, refused, err
}

// adjustment is a call of backend.Adjuster for one zone.
type adjustment struct {
	view     *zones.View
	adjuster backend.Adjuster
	zone     string
	sets     []backend.RRset
	from     map[answerKey]*endpoint.Endpoint // the endpoints from which sets were made
}

// answerKey finds the endpoint of a returned RRset by name and type. With anyType, it finds the first endpoint with the name.
type answerKey struct{ name, setID, typ string }

const anyType = ""

// adjustments returns the necessary calls of backend.Adjuster, and the endpoints that need no call.
func (f *fitter) adjustments(in []*endpoint.Endpoint) (pending []*adjustment, rest []*endpoint.Endpoint) {
	byZone := map[zones.ViewZone]*adjustment{}
	for _, e := range in {
		v, setID, ok := f.views.ViewOf(e.SetIdentifier)
		var adjuster backend.Adjuster
		if ok {
			adjuster, _ = v.Backend.(backend.Adjuster)
		}
		if adjuster == nil {
			rest = append(rest, e)
			continue
		}

		if !v.Backend.Limits().SetIDs {
			setID = ""
		}
		r, err := v.RRsetOf(e, setID)
		zone, inside := f.snapshot.Zoning.ZoneOf(v, r.Name)
		if err != nil || !inside {
			rest = append(rest, e) // the next step, fitAll, reports the error
			continue
		}
		if r.TTL == 0 {
			r.TTL = v.TTL // the service may raise the TTL
		}

		a := byZone[v.In(zone)]
		if a == nil {
			a = &adjustment{view: v, adjuster: adjuster, zone: zone, from: map[answerKey]*endpoint.Endpoint{}}
			byZone[v.In(zone)] = a
			pending = append(pending, a)
		}
		a.sets = append(a.sets, r)
		for _, typ := range []string{r.Type, anyType} {
			if k := (answerKey{r.Name, r.SetID, typ}); a.from[k] == nil {
				a.from[k] = e
			}
		}
	}
	return pending, rest
}

// source returns the endpoint of a returned RRset, or nil if there is none.
func (a *adjustment) source(k backend.Key) *endpoint.Endpoint {
	if e := a.from[answerKey{k.Name, k.SetID, k.Type}]; e != nil {
		return e
	}
	return a.from[answerKey{k.Name, k.SetID, anyType}]
}

// endpoints converts the returned RRsets to endpoints, with the labels of the original ones.
func (a *adjustment) endpoints(views *zones.Views, sets []backend.RRset) []*endpoint.Endpoint {
	block := make([]endpoint.Endpoint, len(sets)) // one allocation for all
	out := make([]*endpoint.Endpoint, 0, len(sets))
	for i := range sets {
		e := a.source(sets[i].Key)
		if e == nil {
			continue
		}
		zones.Fill(&block[i], &sets[i], views.SetID(a.view, sets[i].SetID))
		block[i].Labels = e.Labels
		out = append(out, &block[i])
	}
	return out
}

// refusals converts the error of a call to refusals. It returns an error if err does not name the rejected records.
func (a *adjustment) refusals(err error) ([]refusal, error) {
	if err == nil {
		return nil, nil
	}
	var out []refusal
	for _, e := range backend.Errors(err) {
		if e.Kind != backend.Rejected || e.Key == (backend.Key{}) {
			return nil, err
		}
		requested := a.source(e.Key)
		if requested == nil {
			return nil, errors.Join(errors.New("a rejected change that was not requested"), err)
		}
		out = append(out, refuse(a.view, requested, e.Key, "unsupported", e.Err))
	}
	return out, nil
}
