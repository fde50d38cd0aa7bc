package watch

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"sync/atomic"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/sleep"
)

// feed updates the store with the objects of one resource, by listing and then watching them.
type feed struct {
	*resource
	version   string
	api       *listwatch.Client
	reader    *reader
	store     *store
	apiHealth *apiHealth
	log       *slog.Logger

	seen     versions
	kindName atomic.Pointer[string] // as in manifests; nil until an object has been requested

	stop func() // ends run, and waits until it has returned
}

// run follows the resource until the context is canceled.
func (f *feed) run(ctx context.Context) {
	ctx = sleep.WithOwnJitter(ctx, f.id())
	listwatch.Follow(ctx, listwatch.Following{List: f.list, Watch: f.watch, Failed: f.failed})
}

// readOne requests an object. It returns nil with an error.
func (f *feed) readOne(ctx context.Context, k key) (object, error) {
	var raw json.RawMessage
	if err := f.api.Get(ctx, f.objectPath(f.version, k), &raw); err != nil {
		return nil, err
	}
	_, o, err := f.readObject(f.reader, func(into any) error { return json.Unmarshal(raw, into) })
	return o, err
}

// listed has all objects of a resource.
type listed struct {
	objects  map[key]object
	versions map[key]Version // nil for objects without claims
	version  string          // of the list
}

// readAll requests all objects.
func (f *feed) readAll(ctx context.Context) (all listed, err error) {
	all.objects = map[key]object{}
	if f.hasClaims() {
		all.versions = map[key]Version{}
	}
	all.version, err = f.api.List(ctx, f.path(f.version), nil, func(read decode) error {
		m, o, err := f.readObject(f.reader, read)
		if err != nil {
			return err
		}
		k := m.key()
		if all.objects[k] = o; all.versions != nil {
			all.versions[k] = m.Version
		}
		return nil
	})
	return all, err
}

func (f *feed) list(ctx context.Context) (string, error) {
	all, err := f.readAll(ctx)
	if err != nil {
		return "", err
	}
	f.store.replace(f.resource, all.objects)
	f.seen.replace(all.versions)
	f.store.events.Add(1)
	return all.version, nil
}

func (f *feed) watch(ctx context.Context, version string, opened func()) (string, error) {
	connected := func() {
		opened()
		f.isDispensable.Store(false)
		f.apiHealth.success(f.id())
		f.report(Synced, "")
	}
	return f.api.Watch(ctx, f.path(f.version), nil, version, connected, func(eventType string, read decode) {
		defer f.store.events.Add(1)
		m, o, err := f.readObject(f.reader, read)
		switch k := m.key(); {
		case err != nil:
			f.log.Warn("unreadable change", "resource", f.id(), "error", err)
		case eventType == "DELETED":
			f.store.delete(f.resource, k)
			f.seen.set(k, Version{})
		default:
			f.store.put(f.resource, k, o)
			f.seen.set(k, m.Version)
		}
	})
}

// failed handles the error of a list or watch. brief is true if a watch was still open a moment ago. The objects then still count as known.
func (f *feed) failed(err error, brief bool) {
	f.store.events.Add(1) // a failure counts as a change, because external-dns may see changes that this feed misses
	state := stateOf(err)
	if state == Unreachable {
		f.apiHealth.failure(f.id(), err)
	} else {
		f.apiHealth.success(f.id()) // a refusal is a response, too
	}

	switch {
	case state == Absent:
		f.report(Absent, "") // without a reason, because there is nothing to fix
	case brief: // even if forbidden: an API server that has just started rejects all requests until it has loaded the RBAC rules
		f.store.interrupt(f.resource, err)
		f.log.Debug("watch interrupted", "resource", f.id(), "error", err)
	case state == Forbidden:
		if f.isDispensable.Load() {
			state = Unlisted
		}
		f.report(state, err.Error())
		f.store.replace(f.resource, nil) // forgets all objects, because they may have been deleted since
	default:
		f.report(state, err.Error())
	}
}

// report stores the state of the resource, and logs it if it has changed.
func (f *feed) report(state State, reason string) {
	defer f.store.endInterruption(f.resource) // only after the state has been set
	hasChanged := f.store.report(f.resource, state, reason)
	if !hasChanged {
		return
	}
	level := slog.LevelInfo
	if state == Forbidden {
		level = slog.LevelWarn
	}
	f.log.Log(context.Background(), level, "watched resource", "resource", f.id(), "state", string(state), "reason", reason)
}

// readObject converts an API object to what the store keeps. If a field has the wrong type, the object keeps its name and labels, requests
// no host, and has the error in Unknown.
func (r *resource) readObject(rd *reader, read decode) (meta, object, error) {
	m, o, err := r.read(rd, read)
	if _, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && m.Name != "" {
		broken := rd.baseClaim(r.kind, &m)
		broken.Unknown = "unreadable: " + err.Error()
		o = standalone{broken}
		err = nil
	}
	return m, o, err
}
