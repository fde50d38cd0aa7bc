package simulation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	coordination "k8s.io/api/coordination/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
)

// apiServer is the API server as the webhook reaches it: it adds faults and Leases to a manifest.Server.
type apiServer struct {
	*manifest.Server

	mu        sync.Mutex
	faults    map[fault]bool
	watches   map[*http.Request]context.CancelFunc
	leases    map[string]coordination.Lease
	lastUID   int
	discovery map[string]cachedResponse // by path: the webhook repeats these requests every five seconds

	onEvent  func(core.Event)           // it can be nil
	dnsNames map[string]json.RawMessage // by path; nil: the CRD is missing
}

type cachedResponse struct {
	code int
	body []byte
}

func newAPIServer(objects *manifest.Objects) *apiServer {
	return &apiServer{
		Server: manifest.NewServer(objects), watches: map[*http.Request]context.CancelFunc{}, leases: map[string]coordination.Lease{},
		discovery: map[string]cachedResponse{},
	}
}

func (s *apiServer) config() *rest.Config {
	c := s.Config()
	c.Transport = s
	c.ContentType = "application/json"
	return c
}

// setFaults replaces the faults, and ends the watches that they affect.
func (s *apiServer) setFaults(faults map[fault]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = faults
	for r, cancel := range s.watches {
		if s.refusal(r.URL.Path) != notRefused || r.Context().Err() != nil {
			cancel()
			delete(s.watches, r)
		}
	}
}

func (s *apiServer) deleteLeases() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.leases)
}

// restoreLeases replaces the Leases by their copies from a backup, which have new UIDs.
func (s *apiServer) restoreLeases() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, lease := range s.leases {
		lease.UID = s.newUID()
		s.leases[name] = lease
	}
}

func (s *apiServer) newUID() types.UID {
	s.lastUID++
	return types.UID(strconv.Itoa(s.lastUID))
}

// resourceOf returns the path prefix of a kind's API group, and the kind's plural name.
func resourceOf(kind string) (group, plural string) {
	apiVersion, name := apiKind(kind)
	group = "/api/v1"
	plural = strings.ToLower(name) + "s"
	if groupName, _, found := strings.Cut(apiVersion, "/"); found {
		group = "/apis/" + groupName + "/"
	}
	irregularPlurals := strings.NewReplacer("sss", "sses", "proxys", "proxies") // as in ingresses and httpproxies
	return group, irregularPlurals.Replace(plural)
}

// notRefused is the result of refusal if no fault affects a request.
const notRefused = 0

// refusal returns the status with which a fault makes a request fail.
func (s *apiServer) refusal(requestPath string) int {
	var isForbidden, lacksCRD bool
	for f := range s.faults {
		switch {
		case f.Kind == apiDown:
			return http.StatusServiceUnavailable
		case f.Kind == forbidden && isPathOfKind(requestPath, f.Subject):
			isForbidden = true
		case f.Kind == crdMissing && isPathOfKind(requestPath, f.Subject):
			lacksCRD = true
		}
	}
	if isForbidden {
		return http.StatusForbidden
	}
	if lacksCRD {
		return http.StatusNotFound
	}
	return notRefused
}

// isPathOfKind reports whether a path is that of a kind's collection (…/ingresses) or of one object (…/ingresses/www). For namespaces,
// only the collection counts.
func isPathOfKind(requestPath, kind string) bool {
	group, plural := resourceOf(kind)
	if !strings.HasPrefix(requestPath, group) {
		return false
	}
	parts := strings.Split(requestPath, "/")
	isCollection := parts[len(parts)-1] == plural
	isObject := plural != "namespaces" && parts[len(parts)-2] == plural
	return isCollection || isObject
}

// RoundTrip implements http.RoundTripper.
func (s *apiServer) RoundTrip(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	code := s.refusal(r.URL.Path)
	isGroupVersion := strings.HasPrefix(r.URL.Path, "/apis/") && strings.Count(r.URL.Path, "/") == 3 // /apis/GROUP/VERSION
	switch {
	case code == http.StatusServiceUnavailable:
		return nil, errors.New("connection refused")
	case code != notRefused:
		return failure(r, code), nil
	case strings.Contains(r.URL.Path, "/leases"):
		return s.lease(r), nil
	case s.dnsNames != nil && strings.Contains(r.URL.Path, "/dnsnames"):
		return s.dnsName(r), nil
	case r.Method == http.MethodPost: // an Event
		if s.onEvent != nil {
			var event core.Event
			mustSucceed(json.NewDecoder(r.Body).Decode(&event))
			s.onEvent(event)
		}
		return respond(r, http.StatusCreated, []byte("{}")), nil
	case r.URL.Path == "/api/v1" || isGroupVersion:
		return s.discover(r), nil
	case strings.Contains(r.URL.RawQuery, "watch="):
		ctx, cancel := context.WithCancel(r.Context())
		s.watches[r] = cancel
		return s.Server.RoundTrip(r.WithContext(ctx))
	}
	return s.Server.RoundTrip(r)
}

// discover returns the resources of an API group, without those whose CRD is missing.
func (s *apiServer) discover(r *http.Request) *http.Response {
	cached, found := s.discovery[r.URL.Path]
	if !found {
		response := must(s.Server.RoundTrip(r))
		defer response.Body.Close()
		var all metav1.APIResourceList
		_ = json.NewDecoder(response.Body).Decode(&all) // the response to an unknown group has no resources
		names := listOf(all.APIResources, func(r metav1.APIResource) any { return fields{"name": r.Name} })
		cached = cachedResponse{response.StatusCode, must(json.Marshal(fields{"resources": names}))}
		s.discovery[r.URL.Path] = cached
	}

	for f := range s.faults {
		if f.Kind != crdMissing {
			continue
		}
		if group, plural := resourceOf(f.Subject); strings.HasPrefix(r.URL.Path, group) {
			// Renaming the resource hides it.
			cached.body = bytes.ReplaceAll(cached.body, []byte(strconv.Quote(plural)), []byte(`"others"`))
		}
	}
	return respond(r, cached.code, cached.body)
}

// lease reads, creates or replaces a Lease. Like an API server, it rejects a change of an outdated version.
func (s *apiServer) lease(r *http.Request) *http.Response {
	var lease coordination.Lease
	if r.Method == http.MethodGet {
		lease.Name = path.Base(r.URL.Path)
	} else if json.NewDecoder(r.Body).Decode(&lease) != nil {
		return failure(r, http.StatusBadRequest)
	}

	stored, exists := s.leases[lease.Name]
	isAllowedMethod := slices.Contains([]string{http.MethodGet, http.MethodPost, http.MethodPut}, r.Method)
	switch {
	case !isAllowedMethod || r.URL.Query().Has("watch"):
		return failure(r, http.StatusForbidden)
	case !exists && r.Method != http.MethodPost:
		return failure(r, http.StatusNotFound)
	case r.Method == http.MethodGet:
		lease = stored
	case lease.ResourceVersion != stored.ResourceVersion:
		return failure(r, http.StatusConflict)
	default:
		version, _ := strconv.Atoi(stored.ResourceVersion) // 0 for a new Lease
		lease.APIVersion, lease.Kind = "coordination.k8s.io/v1", "Lease"
		lease.ResourceVersion = strconv.Itoa(version + 1)
		if lease.UID = stored.UID; !exists {
			lease.UID = s.newUID()
		}
		s.leases[lease.Name] = lease
	}
	return respond(r, http.StatusOK, must(json.Marshal(lease)))
}

// dnsName lists, writes or deletes DNSNames. Only the webhook writes them, so its watch has no events.
func (s *apiServer) dnsName(r *http.Request) *http.Response {
	switch {
	case r.Method == http.MethodPatch:
		s.dnsNames[r.URL.Path] = must(io.ReadAll(r.Body))
	case r.Method == http.MethodDelete:
		delete(s.dnsNames, r.URL.Path)
	case r.URL.Query().Has("watch"):
		response := respond(r, http.StatusOK, nil)
		events, end := io.Pipe()
		context.AfterFunc(r.Context(), func() { _ = end.Close() })
		response.Body = events
		return response
	default:
		items := slices.AppendSeq([]json.RawMessage{}, maps.Values(s.dnsNames))
		return respond(r, http.StatusOK, must(json.Marshal(fields{"metadata": fields{"resourceVersion": "1"}, "items": items})))
	}
	return respond(r, http.StatusOK, []byte("{}"))
}

func failure(r *http.Request, code int) *http.Response {
	return respond(r, code, must(json.Marshal(fields{
		"apiVersion": "v1", "kind": "Status", "status": "Failure", "code": code, "message": http.StatusText(code),
		"reason": strings.ReplaceAll(http.StatusText(code), " ", ""),
	})))
}

func respond(r *http.Request, code int, body []byte) *http.Response {
	return &http.Response{
		StatusCode: code, Status: http.StatusText(code), Header: http.Header{"Content-Type": {"application/json"}},
		Body: io.NopCloser(bytes.NewReader(body)), Request: r,
	}
}
