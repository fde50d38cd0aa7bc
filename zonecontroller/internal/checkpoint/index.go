package checkpoint

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/ledger"
)

// indexKey is the key of the ConfigMap that lists the checkpoints of one zone name. Each line is <namespace>/<name>.
const indexKey = "dnszones"

// detachedSeparator is between the DNSZone and the ledger in the name of a detached checkpoint. No object has it in its name.
const detachedSeparator = "@"

// Names returns the names under which the checkpoints for a zone name are stored.
func (s *Store) Names(ctx context.Context, zoneName string) (names []types.NamespacedName, _ error) {
	list, err := s.readIndex(ctx, zoneName)
	if err != nil {
		return nil, err
	}
	for line := range strings.FieldsSeq(list.Data[indexKey]) {
		namespace, name, _ := strings.Cut(line, "/")
		names = append(names, types.NamespacedName{Namespace: namespace, Name: name})
	}
	return names, nil
}

// OpenNamed is like Open for a result of Names.
func (s *Store) OpenNamed(ctx context.Context, zoneName string, name types.NamespacedName) (*Checkpoint, error) {
	return s.Open(ctx, &v1alpha1.DNSZone{
		ObjectMeta: metav1.ObjectMeta{Namespace: name.Namespace, Name: name.Name}, Spec: v1alpha1.DNSZoneSpec{ZoneName: zoneName},
	})
}

// SaveDetached writes another checkpoint, under a name that no DNSZone can have. Only Store.Names leads to it.
func (c *Checkpoint) SaveDetached(ctx context.Context, zone Zone, records Records) error {
	name := c.Owner()
	name.Name += detachedSeparator + string(zone.Ledger)
	detached, err := c.store.OpenNamed(ctx, c.name, name)
	if err != nil {
		return err
	}
	all := detached.Records() // after an interrupted Drop of c, the repeated call has fewer records
	maps.Copy(all, records)
	return detached.Save(ctx, zone, all)
}

// readIndex returns the index for a zone name. It has no resourceVersion if it does not exist.
func (s *Store) readIndex(ctx context.Context, zoneName string) (*corev1.ConfigMap, error) {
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

func (c *Checkpoint) setIndexed(ctx context.Context, isIndexed bool) error {
	s := c.store
	unlock := s.indexing.Lock(c.name)
	defer unlock()
	list, err := s.readIndex(ctx, c.name)
	if err != nil || s.client == nil {
		return err
	}
	lines := strings.Fields(list.Data[indexKey])
	if slices.Contains(lines, c.owner.String()) == isIndexed {
		return nil
	}

	lines = slices.DeleteFunc(lines, func(line string) bool { return line == c.owner.String() })
	if isIndexed {
		lines = append(lines, c.owner.String())
	}
	list.Data = map[string]string{indexKey: strings.Join(lines, "\n")}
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
