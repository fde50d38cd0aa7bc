package join

import (
	"context"
	"fmt"
	"maps"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// store keeps the members in a ConfigMap. Its keys are the subdomains, and writes have a precondition, so no subdomain gets two clusters.
type store struct {
	client client.Client
	key    client.ObjectKey

	writes sync.Mutex // spares the conflicts when many clusters change at once
}

func (s *store) read(ctx context.Context) (members, error) {
	all, _, err := s.readObject(ctx)
	if err != nil {
		return nil, fmt.Errorf("read ConfigMap %s: %w", s.key, err)
	}
	return all, nil
}

// readObject also returns the ConfigMap, which has no resource version if it does not exist yet.
func (s *store) readObject(ctx context.Context) (members, *corev1.ConfigMap, error) {
	object := &corev1.ConfigMap{}
	if err := s.client.Get(ctx, s.key, object); client.IgnoreNotFound(err) != nil {
		return nil, nil, err
	}
	object.Namespace, object.Name = s.key.Namespace, s.key.Name
	all, err := parseMembers(object.Data)
	return all, object, err
}

// update applies a change to the current members, and writes the result if it differs.
func (s *store) update(ctx context.Context, change func(members) (members, error)) error {
	s.writes.Lock()
	defer s.writes.Unlock()
	hasOtherWriter := func(err error) bool { return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) }
	err := retry.OnError(retry.DefaultBackoff, hasOtherWriter, func() error {
		all, object, err := s.readObject(ctx)
		if err != nil {
			return err
		}
		next, err := change(all)
		if err != nil || maps.Equal(all, next) {
			return err
		}
		object.Data = next.encode()
		if object.ResourceVersion == "" {
			return s.client.Create(ctx, object)
		}
		return s.client.Update(ctx, object)
	})
	if err != nil {
		return fmt.Errorf("change ConfigMap %s: %w", s.key, err)
	}
	return nil
}
