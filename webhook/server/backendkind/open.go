package backendkind

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// Opened is an open backend, and the view it was opened for.
type Opened struct {
	View config.View
	backend.Backend
}

// serves reports whether the backend can also serve v, because only rules and TTL differ. It then keeps its caches.
func (o Opened) serves(v config.View) bool {
	return o.View.Name == v.Name && o.View.Backend.Equal(v.Backend) && slices.Equal(o.View.Zones, v.Zones)
}

// OpenAll returns a backend for every view, reusing the backends in inUse that fit. After an error, it closes the backends it opened.
func (s *Opener) OpenAll(views []config.View, inUse []Opened, metrics *view.Metrics, log *slog.Logger) ([]Opened, error) {
	out := make([]Opened, len(views))
	var errs []error
	for i, v := range views {
		if j := slices.IndexFunc(inUse, func(o Opened) bool { return o.serves(v) }); j >= 0 {
			out[i] = Opened{v, inUse[j].Backend}
			continue
		}
		b, err := s.Open(v, metrics.API(v.Name, v.Backend.Kind), log.With("view", v.Name))
		if err == nil && s.Wrap != nil {
			b, err = s.Wrap(v, b)
		}
		if err != nil && s.AssumeEmpty {
			b, err = memory.New(memory.Config{Zones: v.Zones, Limits: limitsOf(v.Backend.Settings)})
		}
		if err != nil {
			errs = append(errs, setting.Under("view "+v.Name+", backend "+v.Backend.Kind, err))
			continue
		}
		out[i] = Opened{v, b}
	}
	if err := errors.Join(errs...); err != nil {
		Close(out, inUse, log)
		return nil, err
	}
	return out, nil
}

// Close closes the backends in old that are not in kept.
func Close(old, kept []Opened, log *slog.Logger) {
	for _, o := range old {
		isKept := slices.ContainsFunc(kept, func(k Opened) bool { return k.Backend == o.Backend })
		c, ok := o.Backend.(backend.Closer)
		if isKept || !ok {
			continue
		}
		if err := c.Close(); err != nil {
			log.Warn("a backend did not close cleanly", "view", o.View.Name, "backend", o.View.Backend.Kind, "error", err)
		}
	}
}

// CheckSharing returns an error if a rule shares names in a view whose backend does not support that.
func CheckSharing(f *config.File, backends []Opened) error {
	for i, v := range f.Views {
		sharingRule := slices.IndexFunc(v.Rules, policy.Rule.Shares)
		if sharingRule >= 0 && backends[i].Limits().Unshared != "" {
			return f.Spelling.Apply(&setting.Error{
				Field: fmt.Sprintf("views[%d].rules[%d].share", i, sharingRule),
				Want:  "cannot share names with backend " + v.Backend.Kind + ": " + backends[i].Limits().Unshared,
			})
		}
	}
	return nil
}
