// Package objecttarget reads the addresses of the Services and Gateways that targets follow.
package objecttarget

import (
	"context"
	"log/slog"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/workers"
)

// Targets watches the object of each target that follows one. The addresses are kept when the configuration changes. It is safe for
// concurrent use.
type Targets struct {
	cluster  *rest.Config // nil: objects are not watched
	log      *slog.Logger
	onChange func() // called when the addresses of an object have changed, or are lost or back
	readers  workers.Pool[claim.Ref, *reader]
}

// New returns Targets that watches nothing yet.
func New(cluster *rest.Config, log *slog.Logger, onChange func()) *Targets {
	return &Targets{cluster: cluster, log: log, onChange: onChange}
}

// Use implements targetwatch.Source.
func (t *Targets) Use(ctx context.Context, targets tree.Targets) error {
	refs := map[string]claim.Ref{}
	for name, target := range targets {
		if kind, object := target.Follows(); object != nil {
			refs[name] = claim.Ref{Kind: kind, Namespace: object.Namespace, Name: object.Name}
		}
	}
	return t.readers.Use(ctx, refs, func(name string) (*reader, error) {
		if t.cluster == nil {
			return nil, &setting.Error{Field: "targets." + name + "." + refs[name].Kind, Want: "requires kubernetes.enabled"}
		}
		api, err := listwatch.New(t.cluster)
		return &reader{ref: refs[name], api: api, log: t.log, onChange: t.onChange}, err
	})
}

// Read implements targetwatch.Source.
func (t *Targets) Read(target string) (reading tree.Reading, ok bool) {
	r := t.readers.ByTarget()[target]
	if r == nil {
		return reading, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if reading.Value = tree.ValueOf(r.values); len(r.values) == 0 {
		reading.Value = tree.Unknown("")
		reading.IsPending = r.problem == ""
	}
	if reading.Why, reading.IsGone = r.problem, r.missing != ""; reading.IsGone {
		reading.Down = [2]string{r.problem, r.problem}
	}
	return reading, true
}

// Origins returns the object of each target.
func (t *Targets) Origins() (all []tree.Origin) {
	for name, r := range t.readers.ByTarget() {
		reading, _ := t.Read(name)
		all = append(all, tree.Origin{Target: name, Name: r.ref.String(), Problem: reading.Why, IsPending: reading.IsPending})
	}
	return all
}
