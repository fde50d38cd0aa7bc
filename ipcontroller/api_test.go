package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"

	"k8s.io/apimachinery/pkg/api/validation"
)

// apiServer is a fake API server with the Leases, ConfigMaps and Events of one namespace. Every write has a new resourceVersion, and a
// write with an old one is a conflict.
type apiServer struct {
	*httptest.Server
	mu         sync.Mutex
	version    int
	objects    map[string]map[string]any // by "configmaps/name"
	events     []map[string]any
	writers    []string        // holders in the ConfigMap, in the order of writes
	changed    chan struct{}   // closed and replaced at each write, to wake the watches
	down       bool            // responds with 503 to all requests
	readOnly   bool            // responds with 403 to writes of ConfigMaps
	unanswered map[string]bool // user agents that get no response
}

func newAPIServer(t *testing.T) *apiServer {
	a := &apiServer{objects: map[string]map[string]any{}, version: 100, changed: make(chan struct{}), unanswered: map[string]bool{}}
	a.Server = httptest.NewServer(a)
	t.Cleanup(func() {
		a.CloseClientConnections()
		a.Close()
	})
	return a
}

func (a *apiServer) withLock(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
}

// withoutLock releases the caller's lock during a wait, so that other requests are served.
func (a *apiServer) withoutLock(wait func()) {
	a.mu.Unlock()
	defer a.mu.Lock()
	wait()
}

// object returns a copy of an object, or nil if it does not exist.
func (a *apiServer) object(key string) map[string]any {
	a.mu.Lock()
	defer a.mu.Unlock()
	return clone(a.objects[key])
}

// put stores an object directly, without a request.
func (a *apiServer) put(key string, o map[string]any) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.store(key, o)
}

func (a *apiServer) remove(key string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.store(key, nil)
}

// store writes an object, or deletes it if o is nil. The caller holds the lock.
func (a *apiServer) store(key string, o map[string]any) {
	a.version++
	if o == nil {
		delete(a.objects, key)
	} else {
		meta := o["metadata"].(map[string]any)
		meta["resourceVersion"] = strconv.Itoa(a.version)
		meta["uid"] = "uid-of-" + key
		a.objects[key] = o
		if strings.HasPrefix(key, "configmaps/") {
			a.writers = append(a.writers, fmt.Sprint(valueAt(o, "metadata", "annotations", "wan.spokedns.io/holder")))
		}
	}
	close(a.changed)
	a.changed = make(chan struct{})
}

func clone(o map[string]any) (out map[string]any) {
	text, _ := json.Marshal(o)
	_ = json.Unmarshal(text, &out)
	return out
}

// valueAt returns the value at a path of keys in an object, or nil if it does not exist.
func valueAt(o any, names ...string) any {
	for _, n := range names {
		m, _ := o.(map[string]any)
		o = m[n]
	}
	return o
}

func (a *apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.unanswered[r.UserAgent()] {
		a.withoutLock(func() {
			_, _ = io.Copy(io.Discard, r.Body) // the server notices a closed connection only after it has read the body
			<-r.Context().Done()
		})
		return
	}
	if a.down {
		refuse(w, http.StatusServiceUnavailable, "the server is down")
		return
	}

	_, rest, _ := strings.Cut(r.URL.Path, "/namespaces/dns/")
	kind, name, _ := strings.Cut(rest, "/")
	if a.readOnly && kind == "configmaps" && r.Method != http.MethodGet {
		refuse(w, http.StatusForbidden, "ConfigMaps are read-only")
		return
	}
	if name == "" && r.Method == http.MethodGet {
		if r.URL.Query().Get("watch") != "" {
			a.serveWatch(w, r, kind)
			return
		}
		a.serveList(w, r, kind)
		return
	}

	var in map[string]any
	if r.Method != http.MethodGet {
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
			refuse(w, http.StatusBadRequest, err.Error())
			return
		}
	}
	if kind == "events" {
		a.serveEventCreation(w, in)
		return
	}
	key := kind + "/" + name
	if r.Method == http.MethodPost {
		key = kind + "/" + fmt.Sprint(valueAt(in, "metadata", "name"))
	}
	a.serveObject(w, r, key, in)
}

// serveList responds with a list of the object that the field selector names. The caller holds the lock.
func (a *apiServer) serveList(w http.ResponseWriter, r *http.Request, kind string) {
	var items []any
	_, name, _ := strings.Cut(r.URL.Query().Get("fieldSelector"), "=")
	if o := a.objects[kind+"/"+name]; o != nil {
		items = append(items, o)
	}
	metadata := map[string]any{"resourceVersion": strconv.Itoa(a.version)}
	reply(w, http.StatusOK, map[string]any{"kind": "List", "metadata": metadata, "items": items})
}

// serveEventCreation stores an Event if its name is valid. The caller holds the lock.
func (a *apiServer) serveEventCreation(w http.ResponseWriter, event map[string]any) {
	namePrefix := fmt.Sprint(valueAt(event, "metadata", "generateName"))
	const isPrefix = true
	if wrong := validation.NameIsDNSSubdomain(namePrefix, isPrefix); len(wrong) > 0 {
		refuse(w, http.StatusUnprocessableEntity, "Invalid: "+wrong[0])
		return
	}
	a.events = append(a.events, event)
	reply(w, http.StatusCreated, event)
}

// serveObject reads, creates or updates one object. The caller holds the lock.
func (a *apiServer) serveObject(w http.ResponseWriter, r *http.Request, key string, in map[string]any) {
	old := a.objects[key]
	switch {
	case r.Method == http.MethodPost && old != nil:
		refuse(w, http.StatusConflict, "AlreadyExists")
	case r.Method != http.MethodPost && old == nil:
		refuse(w, http.StatusNotFound, "NotFound")
	case r.Method == http.MethodGet:
		reply(w, http.StatusOK, old)
	case r.Method == http.MethodPut && valueAt(in, "metadata", "resourceVersion") != valueAt(old, "metadata", "resourceVersion"):
		refuse(w, http.StatusConflict, "Conflict")
	case r.Method == http.MethodPut:
		a.store(key, in)
		reply(w, http.StatusOK, in)
	case r.Method == http.MethodPost:
		a.store(key, in)
		reply(w, http.StatusCreated, in)
	default:
		refuse(w, http.StatusMethodNotAllowed, r.Method)
	}
}

// serveWatch sends every change of the object that the field selector names, until the API server is down. The caller holds the lock.
func (a *apiServer) serveWatch(w http.ResponseWriter, r *http.Request, kind string) {
	_, name, _ := strings.Cut(r.URL.Query().Get("fieldSelector"), "=")
	key := kind + "/" + name
	const noObject = ""
	sentVersion := r.URL.Query().Get("resourceVersion") // the version that the client has, or noObject
	send := func(eventType string, object map[string]any) {
		_ = json.NewEncoder(w).Encode(map[string]any{"type": eventType, "object": object})
	}
	w.Header().Set("Content-Type", "application/json")
	w.(http.Flusher).Flush()

	for r.Context().Err() == nil && !a.down {
		object, exists := a.objects[key]
		version := valueAt(object, "metadata", "resourceVersion")
		switch {
		case exists && version != sentVersion:
			sentVersion = fmt.Sprint(version)
			send("MODIFIED", object)
		case !exists && sentVersion != noObject:
			sentVersion = noObject
			metadata := map[string]any{"name": name, "resourceVersion": strconv.Itoa(a.version)}
			send("DELETED", map[string]any{"metadata": metadata})
		}
		w.(http.Flusher).Flush()

		changed := a.changed
		a.withoutLock(func() {
			select {
			case <-changed:
			case <-r.Context().Done():
			}
		})
	}
}

func reply(w http.ResponseWriter, code int, o any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(o)
}

func refuse(w http.ResponseWriter, code int, why string) {
	reason := why
	if code == http.StatusServiceUnavailable {
		reason = "ServiceUnavailable"
	}
	reply(w, code, map[string]any{"kind": "Status", "apiVersion": "v1", "status": "Failure", "message": why, "reason": reason, "code": code})
}
