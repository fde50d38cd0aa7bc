package wanip_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

var (
	_ wanip.ConfigMaps = typed.ConfigMapInterface(nil)
	_ wanip.ConfigMaps = (*apiServer)(nil)
)

// fault is an error that the server simulates for one request of the Writer.
type fault int

const (
	none     fault = iota
	refused        // the request does not reach the server
	lost           // the server makes the change, but the response is lost
	hangs          // there is no response until the context ends
	conflict       // another writer changes the ConfigMap first
)

// apiServer is a fake API server with the ConfigMaps of one namespace. As in Kubernetes, every write has a new resourceVersion, a write
// with an old one is a conflict, and a write without changes has no effect.
type apiServer struct {
	mu      sync.Mutex
	objects map[string]*corev1.ConfigMap
	version int
	history []event       // all changes, for watches
	changed chan struct{} // closed and replaced when something happens

	faults      []fault // for the next requests of the Writer
	calls       []string
	writes      []*corev1.ConfigMap
	foreignEdit func(*corev1.ConfigMap) // the change of the other writer

	// For Readers, which use HTTP.
	forbidden  bool
	compacted  int    // watches from before this version get status 410 Gone
	stalled    bool   // watches get no changes, and do not end
	portal     string // response of a captive portal, which replaces all others
	portalType string
	slow       time.Duration // delay before every response
	cut        chan struct{} // closed and replaced to interrupt all watches
	requests   []string
}

type event struct {
	version int
	kind    string
	object  *corev1.ConfigMap
}

func newAPIServer() *apiServer {
	return &apiServer{
		objects: map[string]*corev1.ConfigMap{}, version: 100, changed: make(chan struct{}), cut: make(chan struct{}),
		foreignEdit: func(cm *corev1.ConfigMap) {
			cm.Data = maps.Clone(cm.Data)
			if cm.Data == nil {
				cm.Data = map[string]string{}
			}
			cm.Data["foreign"] += "x"
		},
	}
}

func resource() schema.GroupResource { return schema.GroupResource{Resource: "configmaps"} }

// commit stores a new version of an object, and sends it to the watches.
func (a *apiServer) commit(kind string, cm *corev1.ConfigMap) *corev1.ConfigMap {
	a.version++
	cm = cm.DeepCopy()
	cm.ResourceVersion = strconv.Itoa(a.version)
	if kind == "DELETED" {
		delete(a.objects, cm.Name)
	} else {
		a.objects[cm.Name] = cm
	}
	a.history = append(a.history, event{a.version, kind, cm})
	close(a.changed)
	a.changed = make(chan struct{})
	return cm.DeepCopy()
}

// beginRequest records a request of a Writer, and simulates the next fault. If err is set, the request must fail without any effect. If
// responseErr is set, the request must take effect, and then fail. The caller holds the lock.
func (a *apiServer) beginRequest(ctx context.Context, call, name string) (responseErr error, err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	a.calls = append(a.calls, call)
	var f fault
	if len(a.faults) > 0 {
		f, a.faults = a.faults[0], a.faults[1:]
	}
	switch f {
	case refused:
		return nil, errors.New("connection refused")
	case lost:
		return errors.New("connection reset by peer"), nil
	case hangs:
		a.withoutLock(func() { <-ctx.Done() })
		return nil, ctx.Err()
	case conflict:
		if cm, ok := a.objects[name]; ok {
			cm = cm.DeepCopy()
			a.foreignEdit(cm)
			a.commit("MODIFIED", cm)
		} else {
			a.commit("ADDED", &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name, UID: "foreign"}})
		}
	}
	return nil, nil
}

func (a *apiServer) Get(ctx context.Context, name string, _ metav1.GetOptions) (*corev1.ConfigMap, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if responseErr, err := a.beginRequest(ctx, "get", name); err != nil || responseErr != nil {
		return nil, errors.Join(responseErr, err)
	}
	cm, ok := a.objects[name]
	if !ok {
		return nil, apierrors.NewNotFound(resource(), name)
	}
	return cm.DeepCopy(), nil
}

func (a *apiServer) Create(ctx context.Context, cm *corev1.ConfigMap, _ metav1.CreateOptions) (*corev1.ConfigMap, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	responseErr, err := a.beginRequest(ctx, "create", cm.Name)
	if err != nil {
		return nil, err
	}
	if cm.ResourceVersion != "" {
		return nil, apierrors.NewBadRequest("resourceVersion should not be set on objects to be created")
	}
	if _, ok := a.objects[cm.Name]; ok {
		return nil, apierrors.NewAlreadyExists(resource(), cm.Name)
	}
	cm = cm.DeepCopy()
	cm.UID = types.UID(fmt.Sprint("uid-", a.version))
	a.writes = append(a.writes, cm)
	cm = a.commit("ADDED", cm)
	if responseErr != nil {
		return nil, responseErr
	}
	return cm, nil
}

func (a *apiServer) Update(ctx context.Context, cm *corev1.ConfigMap, _ metav1.UpdateOptions) (*corev1.ConfigMap, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	responseErr, err := a.beginRequest(ctx, "update", cm.Name)
	if err != nil {
		return nil, err
	}
	stored, ok := a.objects[cm.Name]
	if !ok {
		return nil, apierrors.NewNotFound(resource(), cm.Name)
	}
	otherObject := cm.UID != "" && cm.UID != stored.UID
	otherVersion := cm.ResourceVersion != "" && cm.ResourceVersion != stored.ResourceVersion
	switch {
	case otherObject || otherVersion:
		return nil, apierrors.NewConflict(resource(), cm.Name, errors.New("the object has been modified"))
	case stored.Immutable != nil && *stored.Immutable:
		return nil, apierrors.NewInvalid(schema.GroupKind{Kind: "ConfigMap"}, cm.Name, nil)
	}

	a.writes = append(a.writes, cm.DeepCopy())
	if !maps.Equal(cm.Data, stored.Data) || !maps.Equal(cm.Annotations, stored.Annotations) {
		stored = a.commit("MODIFIED", cm)
	}
	if responseErr != nil {
		return nil, responseErr
	}
	return stored.DeepCopy(), nil
}

// edit changes an object like kubectl edit.
func (a *apiServer) edit(name string, f func(*corev1.ConfigMap)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	cm := a.objects[name].DeepCopy()
	f(cm)
	a.commit("MODIFIED", cm)
}

// put creates or replaces an object.
func (a *apiServer) put(name string, cm *corev1.ConfigMap) {
	a.mu.Lock()
	defer a.mu.Unlock()
	cm = cm.DeepCopy()
	cm.Name = name
	kind := "ADDED"
	if _, ok := a.objects[name]; ok {
		kind = "MODIFIED"
	}
	a.commit(kind, cm)
}

// remove deletes an object like kubectl delete.
func (a *apiServer) remove(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if cm, ok := a.objects[name]; ok {
		a.commit("DELETED", cm)
	}
}

func (a *apiServer) stored(name string) *corev1.ConfigMap {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.objects[name].DeepCopy()
}

// withLock changes how the server behaves.
func (a *apiServer) withLock(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
}

// withoutLock releases the lock, which the caller holds, while wait blocks.
func (a *apiServer) withoutLock(wait func()) {
	a.mu.Unlock()
	defer a.mu.Lock()
	wait()
}

// disconnect interrupts all watches.
func (a *apiServer) disconnect() {
	a.mu.Lock()
	defer a.mu.Unlock()
	close(a.cut)
	a.cut = make(chan struct{})
}

// ServeHTTP handles lists and watches. The client has permission only for one name.
func (a *apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delay := a.slow
	a.withoutLock(func() {
		select {
		case <-time.After(delay):
		case <-r.Context().Done():
		}
	})
	if r.Context().Err() != nil {
		return
	}

	q := r.URL.Query()
	name, named := strings.CutPrefix(q.Get("fieldSelector"), "metadata.name=")
	verb := "list"
	if q.Get("watch") != "" {
		verb = "watch"
	}
	a.requests = append(a.requests, verb)
	switch {
	case a.portal != "":
		w.Header().Set("Content-Type", a.portalType)
		_, _ = w.Write([]byte(a.portal))
	case r.URL.Path != "/api/v1/namespaces/dns/configmaps" || r.Method != http.MethodGet:
		refuse(w, http.StatusNotFound, "the server could not find the requested resource")
	case !named || a.forbidden: // a Role restricted by resourceNames allows a list of that name, and no other
		refuse(w, http.StatusForbidden, `configmaps is forbidden: User "webhook" cannot `+verb+" resource")
	case verb == "list":
		a.list(w, name)
	default:
		a.watch(w, r, name)
	}
}

func (a *apiServer) list(w http.ResponseWriter, name string) {
	items := []*corev1.ConfigMap{}
	if cm, ok := a.objects[name]; ok {
		items = append(items, cm)
	}
	w.Header().Set("Content-Type", "application/json")
	answer(w, map[string]any{
		"kind": "ConfigMapList", "metadata": map[string]string{"resourceVersion": strconv.Itoa(a.version)}, "items": items,
	})
}

func (a *apiServer) watch(w http.ResponseWriter, r *http.Request, name string) {
	from, versionErr := strconv.Atoi(r.URL.Query().Get("resourceVersion"))
	seconds, timeoutErr := strconv.Atoi(r.URL.Query().Get("timeoutSeconds"))
	if versionErr != nil || timeoutErr != nil {
		refuse(w, http.StatusBadRequest, fmt.Sprint(versionErr, timeoutErr))
		return
	}
	if from < a.compacted {
		refuse(w, http.StatusGone, "too old resource version")
		return
	}

	a.streamChanges(r.Context(), w, name, from, time.Duration(seconds)*time.Second)
}

// streamChanges sends the changes of an object after the version from, and a bookmark every minute. The caller holds the lock.
func (a *apiServer) streamChanges(ctx context.Context, w http.ResponseWriter, name string, from int, timeout time.Duration) {
	flush := http.NewResponseController(w)
	end := time.NewTimer(timeout)
	bookmark := time.NewTicker(time.Minute)
	defer end.Stop()
	defer bookmark.Stop()
	cut := a.cut
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusOK)

	for {
		if from < a.compacted {
			status := map[string]any{"kind": "Status", "code": 410, "message": "too old resource version"}
			answer(w, map[string]any{"type": "ERROR", "object": status})
			return
		}
		if !a.stalled {
			a.sendChangesSince(w, name, from)
			from = a.version
		}
		_ = flush.Flush()

		changed := a.changed
		var bookmarkDue, timedOut, clientGone bool
		a.withoutLock(func() {
			select {
			case <-changed:
			case <-bookmark.C:
				bookmarkDue = true
			case <-cut:
				panic(http.ErrAbortHandler) // breaks the connection
			case <-end.C:
				timedOut = true
			case <-ctx.Done():
				clientGone = true
			}
		})

		switch {
		case clientGone:
			return
		case a.stalled: // sends no bookmarks, and ignores the timeout
		case timedOut:
			return
		case bookmarkDue && from == a.version: // only when all changes have been sent
			metadata := map[string]string{"resourceVersion": strconv.Itoa(from)}
			answer(w, map[string]any{"type": "BOOKMARK", "object": map[string]any{"metadata": metadata}})
		}
	}
}

// sendChangesSince sends the changes of one object after a version. The caller holds the lock.
func (a *apiServer) sendChangesSince(w http.ResponseWriter, name string, version int) {
	for _, e := range a.history {
		if e.version > version && e.object.Name == name {
			answer(w, map[string]any{"type": e.kind, "object": e.object})
		}
	}
}

func answer(w http.ResponseWriter, v any) { _ = json.NewEncoder(w).Encode(v) }

func refuse(w http.ResponseWriter, code int, message string) {
	w.WriteHeader(code)
	answer(w, map[string]any{"kind": "Status", "message": message, "code": code})
}

// missingNamespace is a ConfigMaps of a namespace that does not exist.
type missingNamespace struct {
	*apiServer
	creates int
}

func (n *missingNamespace) Create(context.Context, *corev1.ConfigMap, metav1.CreateOptions) (*corev1.ConfigMap, error) {
	n.creates++
	return nil, apierrors.NewNotFound(schema.GroupResource{Resource: "namespaces"}, "dns")
}
