// Package follow watches the DNSZones of an API server, and caches the fields that the webhook needs.
package follow

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

// collection is the URL path of the DNSZones in all namespaces. v1alpha1 is their only version.
const collection = "/apis/dns.spokedns.io/v1alpha1/dnszones"

// finalizer keeps a DNSZone for as long as zonecontroller has its zone on a server.
const finalizer = "dns.spokedns.io/zonecontroller"

// Source watches the DNSZones. It is safe for concurrent use.
type Source struct {
	api *listwatch.Client
	log *slog.Logger

	mu      sync.Mutex
	zones   map[key]zonesource.Object
	objects []zonesource.Object // the values of zones; nil after a change
	readErr error               // why zones may be out of date; nil while they are current
}

type key struct{ namespace, name string }

// New returns a Source that reads nothing until Run is called.
func New(cfg *rest.Config, log *slog.Logger) (*Source, error) {
	api, err := listwatch.New(cfg)
	if err != nil {
		return nil, err
	}
	return &Source{api: api, log: log, readErr: errors.New("DNSZones have not been read yet")}, nil
}

// Objects returns the current DNSZones. The caller must not modify the slice. It returns an error if they have not been read yet, if the
// CRD is missing, or if the API server has denied access or has not responded for listwatch.Patience.
func (s *Source) Objects() ([]zonesource.Object, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.readErr != nil {
		return nil, s.readErr
	}
	if s.objects == nil {
		s.objects = slices.Collect(maps.Values(s.zones))
	}
	return s.objects, nil
}

// Run watches the API server until the context ends.
func (s *Source) Run(ctx context.Context) {
	listwatch.Follow(ctx, listwatch.Following{List: s.list, Watch: s.watch, Failed: s.failed})
}

func (s *Source) list(ctx context.Context) (string, error) {
	zones := map[key]zonesource.Object{}
	version, err := s.api.List(ctx, collection, nil, func(read listwatch.Decode) error {
		k, o, err := readObject(read)
		if err == nil {
			zones[k] = o
		}
		return err
	})
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.zones = zones
	s.objects = nil
	s.readErr = nil
	s.log.Info("reading DNSZones", "objects", len(zones))
	return version, nil
}

func (s *Source) watch(ctx context.Context, version string, opened func()) (string, error) {
	connected := func() {
		opened()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.readErr = nil
	}
	return s.api.Watch(ctx, collection, nil, version, connected, func(event string, read listwatch.Decode) {
		k, o, err := readObject(read)
		if err != nil {
			s.log.Warn("unreadable change of a DNSZone", "object", k.namespace+"/"+k.name, "error", err)
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.objects = nil
		if event == "DELETED" {
			delete(s.zones, k)
		} else {
			s.zones[k] = o
		}
	})
}

// failed stores and logs why the DNSZones cannot be watched. brief is true if the last successful watch ended less than
// listwatch.Patience ago. The cached DNSZones then stay valid, unless their CRD is gone.
func (s *Source) failed(err error, brief bool) {
	switch {
	case listwatch.Refused(err, http.StatusNotFound):
		err = errors.New(
			"the API server has no CRD of DNSZones; install it with kubectl apply --server-side -f charts/zonecontroller/crds, or remove zonesFrom",
		)
	case brief: // an API server that has just started has not loaded the RBAC rules yet, and rejects all requests
		s.log.Info("following DNSZones was interrupted", "error", err)
		return
	case listwatch.Refused(err, http.StatusForbidden, http.StatusUnauthorized):
		err = fmt.Errorf("DNSZones cannot be read: %w (needed: get, list and watch of dnszones.dns.spokedns.io)", err)
	default:
		err = fmt.Errorf("DNSZones cannot be read: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.readErr == nil || s.readErr.Error() != err.Error() {
		s.log.Warn("the list of zones cannot be read; nothing is published until it can", "reason", err)
	}
	s.readErr = err
}

// readObject decodes a DNSZone.
func readObject(read listwatch.Decode) (key, zonesource.Object, error) {
	var z struct {
		Metadata struct {
			Name              string            `json:"name"`
			Namespace         string            `json:"namespace"`
			Labels            map[string]string `json:"labels"`
			CreationTimestamp time.Time         `json:"creationTimestamp"`
			DeletionTimestamp *time.Time        `json:"deletionTimestamp"`
			Finalizers        []string          `json:"finalizers"`
		} `json:"metadata"`
		Spec struct {
			ZoneName        string   `json:"zoneName"`
			ChildNamespaces []string `json:"childNamespaces"`
			DeletionPolicy  string   `json:"deletionPolicy"`
		} `json:"spec"`
		Status struct {
			Conditions []struct {
				Type    string `json:"type"`
				Status  string `json:"status"`
				Reason  string `json:"reason"`
				Message string `json:"message"`
			} `json:"conditions"`
			Servers []struct {
				Name string `json:"name"`
			} `json:"servers"`
		} `json:"status"`
	}
	err := read(&z)
	o := zonesource.Object{
		Namespace: z.Metadata.Namespace, Name: z.Metadata.Name, Labels: z.Metadata.Labels,
		Created: z.Metadata.CreationTimestamp, Zone: z.Spec.ZoneName, ChildNamespaces: z.Spec.ChildNamespaces,
	}
	// zonecontroller serves a deleted DNSZone until the deletion is confirmed with a policy, or needs no confirmation. In the second case,
	// it removes its finalizer, or reports why that takes time.
	isRemoved := z.Spec.DeletionPolicy != "" || !slices.Contains(z.Metadata.Finalizers, finalizer)
	for _, s := range z.Status.Servers {
		o.Servers = append(o.Servers, s.Name)
	}
	for _, c := range z.Status.Conditions {
		if c.Type == "Ready" {
			o.Ready = c.Status == "True"
			o.Message = c.Message
			o.Unaccepted = c.Reason == "NotAccepted" || c.Reason == "NoServers"
			isRemoved = isRemoved || c.Reason == "Deleting"
		}
	}
	o.Leaving = z.Metadata.DeletionTimestamp != nil && isRemoved
	return key{o.Namespace, o.Name}, o, err
}
