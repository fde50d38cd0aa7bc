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
	edited func() // is called when somebody else has changed or deleted the ConfigMap

	mu      sync.Mutex // also spares the conflicts when many clusters change at once
	version string     // of the ConfigMap that was last read or written
	last    members    // its content; nil before the first read
}

func (s *store) read(ctx context.Context) (members, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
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
	if s.last != nil && s.version == object.ResourceVersion {
		return s.last, object, nil
	}
	all, err := parseMembers(object.Data)
	if err != nil {
		return nil, nil, err
	}
	if s.last != nil && !maps.Equal(s.last, all) {
		s.edited()
	}
	s.version, s.last = object.ResourceVersion, all
	return all, object, nil
}

// update applies a change to the current members, and writes the result if it differs.
func (s *store) update(ctx context.Context, change func(members) (members, error)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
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
			err = s.client.Create(ctx, object)
		} else {
			err = s.client.Update(ctx, object)
		}
		if err == nil {
			s.version, s.last = object.ResourceVersion, next
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("change ConfigMap %s: %w", s.key, err)
	}
	return nil
}
