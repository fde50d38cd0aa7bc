package checkpoint

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/ledger"
)

// retainedKey is the key of the ConfigMap that lists the retained DNSZones of one zone name. Each line is <namespace>/<name>.
const retainedKey = "dnszones"

// Retain lets Store.Retained find the checkpoint, until it is dropped.
func (c *Checkpoint) Retain(ctx context.Context) error { return c.setRetained(ctx, c.Exists()) }

// Retained returns the checkpoints of the DNSZones with a zone name that have left their zone on its servers when they were deleted.
func (s *Store) Retained(ctx context.Context, zoneName string) (all []*Checkpoint, _ error) {
	list, err := s.readRetained(ctx, zoneName)
	if err != nil {
		return nil, err
	}
	for line := range strings.FieldsSeq(list.Data[retainedKey]) {
		former := &v1alpha1.DNSZone{Spec: v1alpha1.DNSZoneSpec{ZoneName: zoneName}}
		former.Namespace, former.Name, _ = strings.Cut(line, "/")
		c, err := s.Open(ctx, former)
		if err != nil {
			return nil, err
		}
		if c.Exists() {
			all = append(all, c)
		}
	}
	return all, nil
}

// readRetained returns the list for a zone name. It has no resourceVersion if it does not exist.
func (s *Store) readRetained(ctx context.Context, zoneName string) (*corev1.ConfigMap, error) {
	sum := sha256.Sum256([]byte(zoneName))
	list := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{
		Namespace: s.namespace, Name: fmt.Sprintf("spokedns-retained-%x", sum[:16]), Labels: map[string]string{ledger.LabelZone: "retained"},
	}}
	if s.client == nil {
		return list, nil
	}
	if err := s.client.Get(ctx, client.ObjectKeyFromObject(list), list); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("checkpoint: read ConfigMap %s/%s: %w", list.Namespace, list.Name, err)
	}
	return list, nil
}

func (c *Checkpoint) setRetained(ctx context.Context, isRetained bool) error {
	s := c.store
	s.retaining.Lock()
	defer s.retaining.Unlock()
	list, err := s.readRetained(ctx, c.name)
	if err != nil || s.client == nil {
		return err
	}
	lines := strings.Fields(list.Data[retainedKey])
	if slices.Contains(lines, c.owner.String()) == isRetained {
		return nil
	}

	lines = slices.DeleteFunc(lines, func(line string) bool { return line == c.owner.String() })
	if isRetained {
		lines = append(lines, c.owner.String())
	}
	list.Data = map[string]string{retainedKey: strings.Join(lines, "\n")}
	switch {
	case len(lines) == 0:
		err = client.IgnoreNotFound(s.client.Delete(ctx, list))
	case list.ResourceVersion == "":
		err = s.client.Create(ctx, list)
	default:
		err = s.client.Update(ctx, list)
	}
	if err != nil {
		return fmt.Errorf("checkpoint: write ConfigMap %s/%s: %w", list.Namespace, list.Name, err)
	}
	return nil
}
