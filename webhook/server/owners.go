package server

import (
	"cmp"
	"errors"
	"fmt"
	"os"

	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/ownerstore"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/ownermap"
)

// withOwnershipRecords returns the backend of a view. If its service cannot store ownership records, the result stores them elsewhere. The
// caller must hold mu.
func (s *Server) withOwnershipRecords(f *config.File, v config.View, b backend.Backend) (backend.Backend, error) {
	registry := ownership.New(f.ExternalDNS)
	service, isService := b.(ownerstore.Service)
	if !isService || !ownerstore.IsNeeded(b.Limits()) || !registry.UsesTXTRecords() {
		return b, nil
	}
	store, err := s.ownerStore(f, cmp.Or(backendkind.ProviderOf(v.Backend.Settings), v.Backend.Place()))
	if err != nil {
		return nil, fmt.Errorf("the service stores no TXT records, so the ownership records need a ConfigMap: %w", err)
	}
	return ownerstore.New(service, store, registry), nil
}

// ownerStore returns the ConfigMap beside the Lease. Without a Lease, the ownership records are lost in a restart, like the other state.
func (s *Server) ownerStore(f *config.File, service string) (ownerstore.Store, error) {
	cluster, lease := s.cluster, cmp.Or(f.Server.StateLease, f.Server.Lease)
	namespace, err := program.Namespace(os.Getenv("POD_NAMESPACE"), "")
	if s.copies != nil && !s.copies.OfCluster && err == nil { // the objects are from files, but the zones are real
		cluster, _ = s.invocation.APIServerOfKubectl(f.Kubernetes)
	}
	if cluster == nil || lease == "" || err != nil {
		if s.isCommand {
			return nil, errors.New("run the command in the webhook's pod, or set server.stateLease and POD_NAMESPACE as they are there")
		}
		store, _ := s.ownersInMemory.LoadOrStore(service, new(ownerstore.InMemory))
		return store.(ownerstore.Store), nil
	}
	api := rest.CopyConfig(cluster)
	api.Timeout = leaseRequestTimeout()
	client, err := corev1client.NewForConfig(api)
	return ownermap.Store{Client: client, Namespace: namespace, Name: ownermap.NameFor(lease), Service: service}, err
}
