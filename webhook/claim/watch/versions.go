package watch

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
)

// Version identifies a version of an object. It is no part of its claim, because most changes of an object do not concern DNS.
type Version struct {
	UID             string `json:"uid"`
	ResourceVersion string `json:"resourceVersion"`
	Generation      int64  `json:"generation"` // 0 for kinds without one, such as Services
}

// versions has the Version of each object of a feed. It is set after the object's claim.
type versions struct {
	mu    sync.Mutex
	byKey map[key]Version
}

func (v *versions) replace(all map[key]Version) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.byKey = all
}

// set stores the version of an object. The zero value removes it.
func (v *versions) set(k key, version Version) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if version == (Version{}) {
		delete(v.byKey, k)
	} else if v.byKey != nil { // it is nil for objects without claims
		v.byKey[k] = version
	}
}

// Versions returns the present versions of all objects with claims. A later Snapshot has claims that are at least as new.
func (w *Watcher) Versions() func(claim.Ref) Version {
	byKind := map[string]map[key]Version{}
	for _, r := range w.watched {
		if f := w.feed(r.id()); f != nil && r.hasClaims() {
			f.seen.mu.Lock()
			byKind[r.kind] = maps.Clone(f.seen.byKey)
			f.seen.mu.Unlock()
		}
	}
	return func(ref claim.Ref) Version { return byKind[ref.Kind][key{ref.Namespace, ref.Name}] }
}

// ReadVersion asks the API server for the version of an object. It only needs the permission to get that object.
func ReadVersion(ctx context.Context, api *listwatch.Client, ref claim.Ref) (_ Version, err error) {
	all := resources()
	i := slices.IndexFunc(all, func(r *resource) bool { return r.hasClaims() && r.kind == ref.Kind })
	if i < 0 {
		return Version{}, fmt.Errorf("%s: objects of this kind are not watched", ref)
	}
	var found struct {
		Metadata Version `json:"metadata"`
	}
	for _, version := range all[i].versions {
		if err = api.Get(ctx, all[i].objectPath(version, key{ref.Namespace, ref.Name}), &found); !listwatch.Refused(err, http.StatusNotFound) {
			break
		}
	}
	return found.Metadata, err
}
