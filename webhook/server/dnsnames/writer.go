// Package dnsnames keeps a DNSName for each name of each object, so that a team can read the states of its names in its own namespace.
package dnsnames

import (
	"context"
	"iter"
	"log/slog"
	"net/http"
	"net/url"
	"time"

	"golang.org/x/time/rate"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/server/dnsnames/v1alpha1"
	"github.com/spokedns/spokedns/webhook/server/refused"
	"github.com/spokedns/spokedns/webhook/status"
)

const (
	// These limit the writes, however many names change. They are made one at a time, so that a busy API server gets fewer.
	writesPerSecond = 40
	writeBurst      = 100
	// A plan is carried out for at most planLifetime, so that no outdated state is written, and a new problem need not wait.
	planLifetime = 15 * time.Second
	maxChanges   = writeBurst + writesPerSecond*int(planLifetime/time.Second)
	// The next plan waits for planCostFactor times the duration of the last one, and at most for maxPause.
	planCostFactor = 50
	maxPause       = time.Minute
)

// API has the methods of a listwatch.Client.
type API interface {
	Get(ctx context.Context, path string, into any) error
	List(ctx context.Context, path string, query url.Values, each func(listwatch.Decode) error) (string, error)
	Watch(ctx context.Context, path string, query url.Values, version string, opened func(), event func(string, listwatch.Decode)) (
		string, error)
	Write(ctx context.Context, method, path string, query url.Values, object any) error
}

// Writer writes the DNSNames of a release. Only one goroutine may use it.
type Writer struct {
	api      API
	release  Release
	versions Versions
	log      *slog.Logger
	limit    *rate.Limiter
	store    store

	owner   []metav1.OwnerReference
	refused refused.Namespaces
	failed  map[key]bool

	isDirty        bool      // the rows may have changed since the last plan
	restsTo, dueAt time.Time // the next plan is not made before restsTo; from dueAt, it is needed without a change
}

// Versions is watch.Watcher.Versions.
type Versions func() func(claim.Ref) watch.Version

// NewWriter returns a Writer that watches the stored DNSNames until ctx ends.
func NewWriter(ctx context.Context, api API, release Release, versions Versions, log *slog.Logger) *Writer {
	w := &Writer{
		api: api, release: release, versions: versions, log: log,
		limit: rate.NewLimiter(writesPerSecond, writeBurst), refused: refused.Namespaces{},
	}
	go w.store.follow(ctx, api, release.label(), log)
	return w
}

// Update writes the most urgent changes, if it is time for that. mayDiffer says whether the rows may have changed since the last call.
func (w *Writer) Update(ctx context.Context, rows iter.Seq[status.Row], mayDiffer bool) {
	now := time.Now()
	w.isDirty = w.isDirty || mayDiffer || !w.dueAt.IsZero() && !now.Before(w.dueAt)
	var isDue bool
	w.store.locked(func() { isDue = w.store.isCurrent && (w.isDirty || w.store.isChanged) })
	if !isDue || now.Before(w.restsTo) || !w.readOwner(ctx) {
		return
	}

	w.isDirty, w.dueAt = false, time.Time{}
	var changes []change
	start := time.Now()
	w.store.locked(func() {
		w.store.isChanged = false
		changes = mostUrgent(w.allowed(changesFor(w.objectsOf(rows), w.store.objects, now)), maxChanges)
	})
	w.restsTo = start.Add(min(planCostFactor*time.Since(start), maxPause))
	w.isDirty = len(changes) == maxChanges

	ctx, cancel := context.WithTimeout(ctx, planLifetime)
	defer cancel()
	for _, c := range changes {
		if w.mustWait(c) {
			continue
		}
		if w.limit.Wait(ctx) != nil {
			w.isDirty = true
			return
		}
		w.write(ctx, c)
	}
}

// readOwner reads the release's ClusterRole, and reports whether the API server has answered. Kubernetes would delete a DNSName at once
// if the role had been replaced. If the role is gone, the last owner stays, so that this deletes what is written during an uninstallation.
func (w *Writer) readOwner(ctx context.Context) bool {
	const version = "rbac.authorization.k8s.io/v1"
	var role metav1.PartialObjectMetadata
	err := w.api.Get(ctx, "/apis/"+version+"/clusterroles/"+w.release.role(), &role)
	if err == nil {
		w.owner = []metav1.OwnerReference{{APIVersion: version, Kind: "ClusterRole", Name: role.Name, UID: role.UID}}
	}
	return err == nil || listwatch.Refused(err, http.StatusForbidden, http.StatusNotFound)
}

func (w *Writer) objectsOf(rows iter.Seq[status.Row]) iter.Seq[*v1alpha1.DNSName] {
	return func(yield func(*v1alpha1.DNSName) bool) {
		from, versionOf := origin{release: w.release.label(), owner: w.owner}, w.versions() // first, so that the rows are at least as new
		for ofObject := range byObject(rows) {
			from.version, from.names = versionOf(ofObject[0].Object), len(ofObject)
			for i := range ofObject {
				row := &ofObject[i]
				isIntended := row.State == status.Dropped || row.State == status.Outside
				if !row.IsProblem && row.Why != "" && !isIntended { // it becomes a problem if it lasts
					w.dueAgainAt(time.Now().Add(maxPause))
				}
				if row.Object.Namespace != "" && !yield(objectOf(row, from)) {
					return
				}
			}
		}
	}
}

// byObject yields the rows of each object, which follow each other. A slice is only valid until the next one.
func byObject(rows iter.Seq[status.Row]) iter.Seq[[]status.Row] {
	return func(yield func([]status.Row) bool) {
		var group []status.Row
		for row := range rows {
			if len(group) > 0 && (row.Object != group[0].Object || row.IsFormer || row.Object.Kind == "") {
				if !yield(group) {
					return
				}
				group = group[:0]
			}
			group = append(group, row)
		}
		if len(group) > 0 {
			yield(group)
		}
	}
}

// allowed omits the changes in namespaces that must wait. A change that has failed comes last, so that it stops no others.
func (w *Writer) allowed(changes iter.Seq[change]) iter.Seq[change] {
	return func(yield func(change) bool) {
		failed := w.failed
		w.failed = map[key]bool{}
		for c := range changes {
			if failed[c.key] {
				c.urgency, w.failed[c.key] = repetition, true
			}
			if !w.mustWait(c) && !yield(c) {
				return
			}
		}
	}
}

// mustWait reports whether a change has a pause. Then a plan is due at its end.
func (w *Writer) mustWait(c change) bool {
	until := w.refused.Until(c.pauseKey())
	if !until.After(time.Now()) {
		return false
	}
	w.dueAgainAt(until)
	return true
}

func (w *Writer) dueAgainAt(at time.Time) {
	if w.dueAt.IsZero() || at.Before(w.dueAt) {
		w.dueAt = at
	}
}

func (w *Writer) write(ctx context.Context, c change) {
	var err error
	if path := v1alpha1.Path(c.Namespace) + "/" + c.Name; c.object != nil {
		err = w.api.Write(ctx, http.MethodPatch, path, url.Values{"fieldManager": {"spokedns-webhook"}, "force": {"true"}}, c.object)
	} else if err = w.api.Write(ctx, http.MethodDelete, path, nil, nil); listwatch.Refused(err, http.StatusNotFound) {
		err = nil
	}
	if err != nil && ctx.Err() != nil { // the plan is outdated, which is no fault of the namespace
		w.isDirty = true
		return
	}
	if w.refused.Note(c.pauseKey(), err, time.Now()) {
		w.log.InfoContext(ctx, "cannot write DNSNames", "namespace", c.Namespace, "error", err)
	}
	if w.failed[c.key] = err != nil; err != nil {
		w.dueAgainAt(w.refused.Until(c.pauseKey()))
		return
	}
	w.store.locked(func() { w.store.set(c.key, c.object) })
}
