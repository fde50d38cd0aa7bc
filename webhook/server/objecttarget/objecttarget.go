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
	"github.com/spokedns/spokedns/webhook/policy/tree"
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

// Use implements targetwatch.Source.
func (t *Targets) Use(ctx context.Context, targets tree.Targets) error {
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

// Read implements targetwatch.Source.
func (t *Targets) Read(target string) (reading tree.Reading, ok bool) {
	r := t.reader(target)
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

// readings returns the reading of each target, by name.
func (t *Targets) readings() map[string]tree.Reading {
	t.mu.Lock()
	names := slices.Collect(maps.Keys(t.byName))
	t.mu.Unlock()
	all := map[string]tree.Reading{}
	for _, name := range names {
		all[name], _ = t.Read(name)
	}
	return all
}

// Problems returns one for each target whose addresses may be outdated.
func (t *Targets) Problems() (all []problem.Problem) {
	for name, r := range t.readings() {
		if r.Why != "" {
			message := "target " + name + " has no current address: " + r.Why
			all = append(all, problem.Problem{Kind: problem.TargetAddressUnknown, Message: message, Cause: r.Why})
		}
	}
	return all
}

// Ready returns an error while the first attempt to read an object runs.
func (t *Targets) Ready() error {
	for name, r := range t.readings() {
		if r.IsPending {
			return errors.New("the object of target " + name + " has not been read yet")
		}
	}
	return nil
}

// Known returns for each target and its object whether that has a current address.
func (t *Targets) Known() map[[2]string]bool {
	known := map[[2]string]bool{}
	for name, reading := range t.readings() {
		if r := t.reader(name); r != nil {
			known[[2]string{name, r.ref.String()}] = reading.Why == "" && !reading.IsPending
		}
	}
	return known
}
