package manifest

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
)

// Server is an API server that serves objects. Clients can read and watch them, but not change them.
type Server struct{ current atomic.Pointer[state] }

// NewServer returns a Server with these objects.
func NewServer(o *Objects) *Server {
	s := &Server{}
	empty := &state{Objects: &Objects{}, replaced: make(chan struct{})}
	s.current.Store(empty.successor(o))
	return s
}

// Replace replaces all objects, and notifies watches. It reports whether any object is different. It must not be called concurrently.
func (s *Server) Replace(o *Objects) (changed bool) {
	old := s.current.Load()
	next := old.successor(o)
	if next == nil {
		return false
	}
	s.current.Store(next)
	close(old.replaced)
	return true
}

// Config returns the configuration of clients for this server. Their requests use no network.
func (s *Server) Config() *rest.Config {
	return &rest.Config{
		Host:      "http://127.0.0.1:0", // a client with its own transport reaches no server, and sends no DNS query
		Transport: s,
		QPS:       -1, // no rate limit, because there is no real server
	}
}

// Config returns the configuration of clients for a new Server with these objects.
func (o *Objects) Config() *rest.Config { return NewServer(o).Config() }

// RoundTrip implements http.RoundTripper.
func (s *Server) RoundTrip(r *http.Request) (*http.Response, error) {
	code := http.StatusOK
	response, statusErr := s.respond(r)
	if statusErr != nil {
		statusErr.ErrStatus.Kind, statusErr.ErrStatus.APIVersion = "Status", "v1"
		response = statusErr.ErrStatus
		code = int(statusErr.ErrStatus.Code)
	}
	body, streamed := response.(io.ReadCloser)
	if !streamed {
		text, err := json.Marshal(response)
		if err != nil {
			return nil, err
		}
		body = io.NopCloser(bytes.NewReader(text))
	}
	return &http.Response{
		Status:        http.StatusText(code),
		StatusCode:    code,
		Header:        http.Header{"Content-Type": {"application/json"}},
		Body:          body,
		ContentLength: -1, // unknown
		Request:       r,
	}, nil
}

// respond returns the response for a path: /api/VERSION or /apis/GROUP/VERSION, followed by [/namespaces/NAMESPACE]/RESOURCE[/NAME].
func (s *Server) respond(r *http.Request) (any, *apierrors.StatusError) {
	path := strings.Split(strings.Trim(r.URL.Path, "/"), "/")
	notFound := apierrors.NewNotFound(schema.GroupResource{}, r.URL.Path)
	var gv schema.GroupVersion
	current := s.current.Load()
	switch {
	case r.Method != http.MethodGet:
		return nil, apierrors.NewMethodNotSupported(schema.GroupResource{Resource: r.URL.Path}, r.Method)
	case len(path) == 1 && path[0] == "api":
		return metav1.APIVersions{Versions: current.versions[""]}, nil
	case len(path) == 1 && path[0] == "apis":
		return current.groups(), nil
	case len(path) > 1 && path[0] == "api":
		gv.Version = path[1]
		path = path[2:]
	case len(path) > 2 && path[0] == "apis":
		gv.Group = path[1]
		gv.Version = path[2]
		path = path[3:]
	default:
		return nil, notFound
	}
	if !slices.Contains(current.versions[gv.Group], gv.Version) {
		return nil, notFound
	}
	if len(path) == 0 {
		return current.resources(gv), nil
	}
	return s.respondWithObjects(r, current, gv, path)
}

// respondWithObjects gets, lists or watches objects. path is [namespaces/NAMESPACE/]RESOURCE[/NAME].
func (s *Server) respondWithObjects(r *http.Request, current *state, gv schema.GroupVersion, path []string) (any, *apierrors.StatusError) {
	namespace := ""
	if len(path) > 2 && path[0] == "namespaces" {
		namespace = path[1]
		path = path[2:]
	}
	resource := schema.GroupResource{Group: gv.Group, Resource: path[0]}
	gvk := gv.WithKind(current.kinds[resource])
	switch {
	case gvk.Kind == "" || len(path) > 2:
		return nil, apierrors.NewNotFound(schema.GroupResource{}, r.URL.Path)
	case len(path) == 2:
		name := path[1]
		named := fields.OneTermEqualSelector("metadata.name", name)
		if found := current.list(selection{gvk, namespace, named, labels.Everything()}); len(found) > 0 {
			return found[0], nil
		}
		return nil, apierrors.NewNotFound(resource, name)
	}

	query := r.URL.Query()
	fieldSelector, err := fields.ParseSelector(query.Get("fieldSelector"))
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	labelSelector, err := labels.Parse(query.Get("labelSelector"))
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	selected := selection{gvk, namespace, fieldSelector, labelSelector}
	if watch := query.Get("watch"); watch == "1" || watch == "true" {
		return s.watch(r.Context(), selected, query)
	}
	return map[string]any{
		"apiVersion": gv.String(),
		"kind":       gvk.Kind + "List",
		"metadata":   map[string]any{"resourceVersion": strconv.Itoa(current.version)},
		"items":      current.list(selected),
	}, nil
}

// groups returns the response for /apis.
func (s *state) groups() (all metav1.APIGroupList) {
	for _, name := range slices.Sorted(maps.Keys(s.versions)) {
		if name == "" {
			continue
		}
		group := metav1.APIGroup{Name: name}
		for _, version := range s.versions[name] {
			group.Versions = append(group.Versions, metav1.GroupVersionForDiscovery{GroupVersion: name + "/" + version, Version: version})
		}
		group.PreferredVersion = group.Versions[0]
		all.Groups = append(all.Groups, group)
	}
	return all
}

// resources returns the response for a version of an API group.
func (s *state) resources(gv schema.GroupVersion) metav1.APIResourceList {
	all := metav1.APIResourceList{GroupVersion: gv.String()}
	for resource, kind := range s.kinds {
		if resource.Group == gv.Group {
			all.APIResources = append(all.APIResources, metav1.APIResource{
				Name:         resource.Resource,
				SingularName: strings.ToLower(kind),
				Kind:         kind,
				Namespaced:   !clusterScoped(kind),
				Verbs:        metav1.Verbs{"get", "list", "watch"},
			})
		}
	}
	return all
}
