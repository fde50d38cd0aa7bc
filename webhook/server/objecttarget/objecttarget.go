// Package objecttarget reads the addresses of the Services and Gateways that targets follow.
package objecttarget

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// Targets watches the object of each target that follows one. The addresses are kept when the configuration changes. It is safe for
// concurrent use.
type Targets struct {
	cluster  *rest.Config // nil: objects are not watched
	log      *slog.Logger
	onChange func() // called when the addresses of an object have changed, or are lost or back

	mu      sync.Mutex
	readers map[claim.Ref]*reader
	byName  map[string]*reader
}

// New returns Targets that watches nothing yet.
func New(cluster *rest.Config, log *slog.Logger, onChange func()) *Targets {
	return &Targets{cluster: cluster, log: log, onChange: onChange}
}

// Use watches the objects of a configuration's targets until ctx ends or Use is called again.
func (t *Targets) Use(ctx context.Context, targets map[string]policy.Target) error {
	t.mu.Lock()
	defer t.mu.Unlock()

	readers := map[claim.Ref]*reader{}
	byName := map[string]*reader{}
	for name, target := range targets {
		kind, object := target.Follows()
		if object == nil {
			continue
		}
		if t.cluster == nil {
			return &setting.Error{Field: "targets." + name + "." + kind, Want: "requires kubernetes.enabled"}
		}
		ref := claim.Ref{Kind: kind, Namespace: object.Namespace, Name: object.Name}
		readers[ref] = cmp.Or(readers[ref], t.readers[ref])
		if readers[ref] == nil {
			api, err := listwatch.New(t.cluster)
			if err != nil {
				return err
			}
			readers[ref] = &reader{ref: ref, api: api, log: t.log, onChange: t.onChange}
		}
		byName[name] = readers[ref]
	}

	for ref, r := range readers {
		if t.readers[ref] == nil {
			var readerCtx context.Context
			readerCtx, r.stop = context.WithCancel(ctx)
			go r.run(readerCtx)
		}
	}
	for ref, r := range t.readers {
		if readers[ref] == nil {
			r.stop()
		}
	}
	t.readers, t.byName = readers, byName
	return nil
}

func (t *Targets) reader(target string) *reader {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.byName[target]
}

// Has reports whether a target follows an object.
func (t *Targets) Has(target string) bool { return t.reader(target) != nil }

// Addresses implements Addresses of policy.Facts.
func (t *Targets) Addresses(target string) policy.ObjectAddresses {
	r := t.reader(target)
	if r == nil {
		return policy.ObjectAddresses{}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.current
}

// Had reports whether the object of a target has had all of the values since the webhook started.
func (t *Targets) Had(target string, values []string) bool {
	r := t.reader(target)
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return !slices.ContainsFunc(values, func(v string) bool { return !slices.Contains(r.seen, v) })
}

// Status returns a problem for each target whose addresses may be outdated, and an error while the first attempt to read an object runs.
func (t *Targets) Status() (all []problem.Problem, err error) {
	t.mu.Lock()
	names := slices.Sorted(maps.Keys(t.byName))
	t.mu.Unlock()
	for _, name := range names {
		switch current := t.Addresses(name); {
		case current.Problem != "":
			all = append(all, problem.Problem{
				Kind: problem.TargetAddressUnknown, Message: "target " + name + " has no current address: " + current.Problem, Cause: current.Problem,
			})
		case len(current.Values) == 0:
			err = errors.New("the object of target " + name + " has not been read yet")
		}
	}
	return all, err
}
