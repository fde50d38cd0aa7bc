// Package ready finds the Services of a cluster that have ready endpoints, by watching its EndpointSlices.
package ready

import (
	"context"
	"log/slog"
	"maps"
	"net/http"
	"sync"
	"time"
	"unique"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/health"
)

const collection = "/apis/discovery.k8s.io/v1/endpointslices"

// maxUnused is how many Services without an EndpointSlice are always kept in memory. An object may still refer to a deleted Service, which
// is Down, unlike a Service that has never existed.
const maxUnused = 10000

// Services knows which Services have ready endpoints. It is safe for concurrent use.
type Services struct {
	api      *listwatch.Client
	log      *slog.Logger
	onChange func() // called when a Service has become ready, or is no longer

	mu          sync.Mutex
	slices      map[key]endpointSlice
	services    map[key]*service
	knownSince  time.Time // since when the EndpointSlices are known; zero: they are unknown
	err         error     // why they are unknown, if that has been logged
	deniedSince time.Time // since when the permission to read them is missing; zero: it is granted
}

// deniedGrace is how long the permission to read EndpointSlices can be missing by accident, for example during an upgrade of a chart.
const deniedGrace = 15 * time.Second

// key is the name of a Service or an EndpointSlice.
type key struct{ namespace, name string }

// endpointSlice is what is stored of an EndpointSlice.
type endpointSlice struct {
	service key
	ready   bool // it has a ready endpoint. Kubernetes includes unready pods if the Service has publishNotReadyAddresses
}

// service is a Service that has, or had, EndpointSlices.
type service struct {
	health.Tracker
	slices, ready int       // number of EndpointSlices, and of those with a ready endpoint
	notifyAt      time.Time // when onChange is called, because the Service has recovered
}

// New returns Services without any information. Run reads it.
func New(cfg *rest.Config, log *slog.Logger, onChange func()) (*Services, error) {
	api, err := listwatch.New(cfg)
	if err != nil {
		return nil, err
	}
	return &Services{api: api, log: log, onChange: onChange, services: map[key]*service{}}, nil
}

// Run watches the EndpointSlices until the context ends.
func (s *Services) Run(ctx context.Context) {
	listwatch.Follow(ctx, listwatch.Following{List: s.list, Watch: s.watch, Failed: s.failed})
}

// State returns the health of the healthiest Service behind a host of an object. Objects without Services are always Up.
func (s *Services) State(c *claim.Claim, host string, ttl time.Duration) health.State {
	refs := c.ServicesOf(host)
	if c.NoBackend {
		return health.Unchecked // such as a redirect, which says nothing about the Services of other objects with this host
	}
	if len(refs) == 0 {
		return health.Up
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.knownSince.IsZero() {
		if s.treatsAllAsReady() {
			return health.Up
		}
		return health.Unknown
	}

	now := time.Now()
	states := make([]health.State, len(refs))
	for i, ref := range refs {
		svc := s.services[key{ref.Namespace, ref.Name}]
		if svc == nil {
			states[i] = s.stateWithoutSlices(now, ttl)
			continue
		}
		states[i] = svc.State(now, s.knownSince, ttl)
		if states[i] == health.Recovering {
			s.scheduleNotification(svc, now, svc.InUseAt(ttl))
		}
	}
	return health.Best(states)
}

// stateWithoutSlices returns the health of a Service for which no EndpointSlice was ever seen. It counts as ready since the EndpointSlices
// are known, so it is Up after a while. Otherwise, a cluster that other clusters have excluded would stay excluded forever.
func (s *Services) stateWithoutSlices(now time.Time, ttl time.Duration) health.State {
	var alwaysReady health.Tracker
	const isUp = true
	alwaysReady.Record(isUp, s.knownSince)
	return alwaysReady.State(now, s.knownSince, ttl)
}

// treatsAllAsReady reports whether all Services count as ready, because the permission to read EndpointSlices has always been missing.
func (s *Services) treatsAllAsReady() bool {
	wereNeverListed := s.slices == nil
	isDenied := !s.deniedSince.IsZero()
	return wereNeverListed && isDenied && time.Since(s.deniedSince) >= deniedGrace
}

// Unknown returns why the health of Services is unknown, and the consequences; "" if it is known.
func (s *Services) Unknown() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.err == nil:
		return ""
	case s.treatsAllAsReady():
		return "EndpointSlices cannot be read, so rules with ready: true treat every object as ready; allow get, list and watch of " +
			"endpointslices.discovery.k8s.io: " + s.err.Error()
	}
	return "EndpointSlices cannot be read at the moment, so rules with ready: true keep the published records: " + s.err.Error()
}

// scheduleNotification calls onChange at the time at which a recovered Service is in use again.
func (s *Services) scheduleNotification(svc *service, now, inUseAt time.Time) {
	isScheduled := svc.notifyAt.After(now)
	if !isScheduled || inUseAt.Before(svc.notifyAt) {
		svc.notifyAt = inUseAt
		time.AfterFunc(inUseAt.Sub(now), s.onChange)
	}
}

// list implements List of listwatch.Following.
func (s *Services) list(ctx context.Context) (string, error) {
	found := map[key]endpointSlice{}
	version, err := s.api.List(ctx, collection, nil, func(read listwatch.Decode) error {
		k, slice, err := decodeSlice(read)
		if err == nil {
			found[k] = slice
		}
		return err
	})
	if err != nil {
		return "", err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for _, svc := range s.services {
		svc.slices, svc.ready = 0, 0
	}
	s.slices = found
	for _, slice := range found {
		s.addToCounts(slice, 1)
	}
	s.updateAll()
	return version, nil
}

// watch implements Watch of listwatch.Following.
func (s *Services) watch(ctx context.Context, version string, opened func()) (string, error) {
	onOpen := func() {
		opened()
		s.watchOpened()
	}
	return s.api.Watch(ctx, collection, nil, version, onOpen, func(kind string, read listwatch.Decode) {
		k, slice, err := decodeSlice(read)
		if err != nil {
			s.log.WarnContext(ctx, "unreadable change of an EndpointSlice", "object", k.namespace+"/"+k.name, "error", err)
			return
		}
		s.applyEvent(kind, k, slice)
	})
}

// watchOpened makes the health known again after an interruption. It also forgets Services without EndpointSlices if there are too many.
func (s *Services) watchOpened() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.knownSince.IsZero() {
		s.updateAll()
	}
	maxInUse := len(s.slices) // each Service in use has at least one EndpointSlice
	areMostUnused := len(s.services) > 2*maxInUse+maxUnused
	if areMostUnused {
		maps.DeleteFunc(s.services, func(_ key, svc *service) bool { return svc.slices == 0 })
	}
}

// applyEvent stores a change of an EndpointSlice. This affects two Services if the EndpointSlice has moved from one to the other.
func (s *Services) applyEvent(kind string, k key, slice endpointSlice) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old, existed := s.slices[k]
	if existed {
		s.addToCounts(old, -1)
	}
	if kind == "DELETED" {
		delete(s.slices, k)
	} else {
		s.slices[k] = slice
		s.addToCounts(slice, 1)
	}
	oldChanged := existed && s.updateHealth(old.service)
	newChanged := s.updateHealth(slice.service)
	if oldChanged || newChanged {
		s.onChange()
	}
}

// addToCounts adds n to the numbers of EndpointSlices of a Service.
func (s *Services) addToCounts(slice endpointSlice, n int) {
	svc := s.services[slice.service]
	if svc == nil {
		svc = &service{}
		s.services[slice.service] = svc
	}
	svc.slices += n
	if slice.ready {
		svc.ready += n
	}
}

// updateAll updates all Services after the EndpointSlices were listed, or the watch has continued.
func (s *Services) updateAll() {
	s.err = nil
	s.deniedSince = time.Time{}
	if s.knownSince.IsZero() {
		s.knownSince = time.Now()
	}
	changed := false
	for k := range s.services {
		if s.updateHealth(k) {
			changed = true
		}
	}
	if changed {
		s.onChange()
	}
}

// updateHealth records whether a Service has ready endpoints now, and reports whether this has changed.
func (s *Services) updateHealth(k key) bool {
	svc := s.services[k]
	return svc != nil && svc.Record(svc.ready > 0, time.Now())
}

// failed makes the health of all Services unknown, unless the interruption was brief.
func (s *Services) failed(err error, brief bool) {
	if brief {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !listwatch.Refused(err, http.StatusForbidden) {
		s.deniedSince = time.Time{}
	} else if s.deniedSince.IsZero() {
		s.deniedSince = time.Now()
		time.AfterFunc(deniedGrace, s.onChange) // then treatsAllAsReady can become true
	}
	s.knownSince = time.Time{}
	if s.err == nil {
		s.log.Warn("EndpointSlices cannot be read: rules with ready: true keep the published records", "error", err,
			"needed", "get, list and watch of endpointslices.discovery.k8s.io")
	}
	s.err = err
}

func decodeSlice(read listwatch.Decode) (key, endpointSlice, error) {
	var object struct {
		Metadata struct {
			Name      string            `json:"name"`
			Namespace string            `json:"namespace"`
			Labels    map[string]string `json:"labels"`
		} `json:"metadata"`
		Endpoints []struct {
			Conditions struct {
				Ready *bool `json:"ready"`
			} `json:"conditions"`
		} `json:"endpoints"`
	}
	err := read(&object)
	namespace := unique.Make(object.Metadata.Namespace).Value() // EndpointSlices of a namespace share the string
	slice := endpointSlice{service: key{namespace, object.Metadata.Labels["kubernetes.io/service-name"]}}
	for _, e := range object.Endpoints {
		if e.Conditions.Ready == nil || *e.Conditions.Ready { // for Kubernetes, a missing condition means ready
			slice.ready = true
		}
	}
	return key{namespace, object.Metadata.Name}, slice, err
}
