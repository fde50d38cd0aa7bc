// Package clusterid reads an opaque identity of a Kubernetes cluster: a hash of the UID of its namespace kube-system. A rebuilt cluster
// has another one, even if its objects were restored from a backup.
package clusterid

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
)

const (
	timeout    = 3 * time.Second
	retryDelay = 30 * time.Second
	idBytes    = 6 // how many bytes of the hash are the identity
)

// Reader reads the identity when it is needed, and remembers it.
type Reader struct {
	api *rest.Config

	mu      sync.Mutex
	id      string
	err     error
	retryAt time.Time
}

// New returns a Reader for the cluster of an API server, which may be nil.
func New(api *rest.Config) *Reader { return &Reader{api: api} }

// Read returns the identity.
func (r *Reader) Read(ctx context.Context) (string, error) {
	r.mu.Lock()
	id, err, retryAt := r.id, r.err, r.retryAt
	r.mu.Unlock()
	if id != "" || time.Now().Before(retryAt) {
		return id, err
	}

	id, err = r.request(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.id == "" {
		r.id, r.err = id, err
		r.retryAt = time.Now().Add(retryDelay)
	}
	return r.id, r.err
}

func (r *Reader) request(ctx context.Context) (string, error) {
	if r.api == nil {
		return "", errors.New("the identity of this cluster is unknown without kubernetes.enabled")
	}
	client, err := coreclient.NewForConfig(r.api)
	if err != nil {
		return "", fmt.Errorf("the identity of this cluster is unknown: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	namespace, err := client.Namespaces().Get(ctx, metav1.NamespaceSystem, metav1.GetOptions{})
	if err != nil {
		return "", fmt.Errorf("the identity of this cluster is unknown, because the webhook cannot get namespace kube-system: %w", err)
	}
	hash := sha256.Sum256([]byte(namespace.UID))
	return hex.EncodeToString(hash[:idBytes]), nil
}
