package fleet

import (
	"io"
	"net/http"
	"path"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
)

// fakeMember is a fakeCluster in which Helm can also install a release. It stores the release's objects as they are written.
type fakeMember struct {
	*fakeCluster
	dns, discovery http.Handler
	hasNodes       bool
	requests       atomic.Int64

	storeMu sync.Mutex
	stored  map[string]*unstructured.Unstructured // by path
	version int
}

func (m *fakeMember) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.requests.Add(1)
	_, resource, _ := strings.Cut(r.URL.Path, "/v1/")
	switch {
	case strings.HasPrefix(resource, "namespaces/kube-system/") || r.Header.Get("Authorization") != "Bearer "+m.token:
		m.dns.ServeHTTP(w, r)
	case resource == "":
		m.discovery.ServeHTTP(w, r)
	default:
		m.storeMu.Lock()
		defer m.storeMu.Unlock()
		object, err := m.handle(r, strings.Count(resource, "/")%2 == 0)
		reply(w, r, object, err)
	}
}

func (m *fakeMember) handle(r *http.Request, isCollection bool) (map[string]any, error) {
	existing := m.stored[r.URL.Path]
	switch {
	case r.Method != http.MethodGet && r.Method != http.MethodDelete:
		return m.write(r, isCollection)
	case isCollection:
		return m.collection(r)
	case existing == nil:
		return nil, apierrors.NewNotFound(schema.GroupResource{Resource: path.Base(path.Dir(r.URL.Path))}, path.Base(r.URL.Path))
	case r.Method == http.MethodDelete:
		delete(m.stored, r.URL.Path)
	}
	return existing.Object, nil
}

func (m *fakeMember) collection(r *http.Request) (map[string]any, error) {
	selector, err := labels.Parse(r.URL.Query().Get("labelSelector"))
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	items := []any{}
	for key, u := range m.stored {
		if path.Dir(key) == r.URL.Path && selector.Matches(labels.Set(u.GetLabels())) {
			items = append(items, u.Object)
		}
	}
	_, list := kindOf(path.Base(r.URL.Path))
	if list == nil {
		return nil, apierrors.NewBadRequest("the fake cannot list " + r.URL.Path)
	}
	return map[string]any{"apiVersion": "v1", "kind": reflect.TypeOf(list).Elem().Name(), "items": items}, nil
}

// write also simulates the controller of Deployments.
func (m *fakeMember) write(r *http.Request, isCollection bool) (map[string]any, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	typed, kind, err := scheme.Codecs.UniversalDeserializer().Decode(body, nil, nil) // which omits empty fields, as an API server does
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	u := &unstructured.Unstructured{}
	if u.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(typed); err != nil {
		return nil, err
	}
	m.version++
	u.SetGroupVersionKind(*kind)
	u.SetResourceVersion(strconv.Itoa(m.version))
	if replicas, found, _ := unstructured.NestedInt64(u.Object, "spec", "replicas"); found && m.hasNodes {
		u.Object["status"] = map[string]any{"replicas": replicas, "updatedReplicas": replicas, "availableReplicas": replicas}
	}
	key := r.URL.Path
	if isCollection {
		key = path.Join(key, u.GetName())
	}
	if !r.URL.Query().Has("dryRun") {
		m.stored[key] = u
	}
	return u.Object, nil
}

// object returns the object at a path, or nil.
func (m *fakeMember) object(key string) *unstructured.Unstructured {
	m.storeMu.Lock()
	defer m.storeMu.Unlock()
	return m.stored[key]
}

func (m *fakeMember) deleteObject(key string) {
	m.storeMu.Lock()
	defer m.storeMu.Unlock()
	delete(m.stored, key)
}

// discoveryOf returns a handler that repeats the responses of a real API server.
func discoveryOf(server rest.Interface) http.HandlerFunc {
	var mu sync.Mutex
	known := map[string]rest.Result{}
	return func(w http.ResponseWriter, r *http.Request) {
		accept := r.Header.Get("Accept")
		mu.Lock()
		result, isKnown := known[r.URL.Path+accept]
		if !isKnown {
			result = server.Get().AbsPath(r.URL.Path).SetHeader("Accept", accept).Do(r.Context())
			if result.Error() == nil || apierrors.IsNotFound(result.Error()) {
				known[r.URL.Path+accept] = result
			}
		}
		mu.Unlock()
		var contentType string
		body, err := result.ContentType(&contentType).Raw()
		if err != nil {
			reply(w, r, nil, err)
			return
		}
		w.Header().Set("Content-Type", contentType)
		_, _ = w.Write(body)
	}
}
