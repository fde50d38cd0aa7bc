package ledger

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/webhook/backend"
)

const (
	// LabelZone is the label of a ledger's ConfigMaps. Its value is the UID of the DNSZone.
	LabelZone = "dns.spokedns.io/ledger-of"
	// dataKey is the key with the RRsets in a ConfigMap.
	dataKey = "rrsets.gz"
	// formatKey is an annotation of all ConfigMaps that were written with regard to the first shard.
	formatKey = "dns.spokedns.io/ledger-format"
)

// name returns the name of the ConfigMap for shard i, which stores a part of the zone's RRsets.
func name(zone types.UID, i int) string { return fmt.Sprintf("spokedns-ledger-%s-%x", zone, i) }

func (l *Ledger) object(zone types.UID, i int) *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{
		Namespace: l.namespace, Name: name(zone, i), Labels: map[string]string{LabelZone: string(zone)},
	}}
}

// read reads a shard. It is empty if the ConfigMap does not exist.
func (l *Ledger) read(ctx context.Context, zone types.UID, i int) (shard, error) {
	cm := l.object(zone, i)
	err := l.client.Get(ctx, client.ObjectKeyFromObject(cm), cm)
	if apierrors.IsNotFound(err) {
		return shard{}, nil
	}
	if err != nil {
		return shard{}, l.failed("read", zone, i, err)
	}
	stored, ok := cm.BinaryData[dataKey]
	if !ok {
		return shard{}, l.failed(
			"read", zone, i,
			fmt.Errorf(
				"it has no %s; restore the ConfigMap from a backup. If you delete it, zonecontroller no longer knows which "+
					"records it created, and never deletes them",
				dataKey,
			),
		)
	}
	keys, err := decode(string(zone), i, stored)
	if err != nil {
		return shard{}, l.failed("read", zone, i, fmt.Errorf("%s is not what was written: %w", dataKey, err))
	}
	return shard{version: cm.ResourceVersion, keys: keys, ignoresFirstShard: cm.Annotations[formatKey] == ""}, nil
}

// errConflict means that another program has changed or deleted the ConfigMap since it was read.
var errConflict = errors.New("another program has changed it")

// put replaces the content of a shard. After errConflict, nothing was written, and s has the current content. If the
// ConfigMap was deleted, s keeps its previous content, so that it can be written again.
func (l *Ledger) put(ctx context.Context, zone types.UID, i int, s *shard, keys map[backend.Key]struct{}) error {
	stored, err := l.compressor.encode(string(zone), i, keys)
	if err != nil {
		return l.failed("write", zone, i, err)
	}
	cm := l.object(zone, i)
	cm.BinaryData = map[string][]byte{dataKey: stored}
	cm.ResourceVersion, cm.Annotations = s.version, map[string]string{formatKey: "2"}

	var conflict bool
	if s.version == "" {
		err = l.client.Create(ctx, cm)
		conflict = apierrors.IsAlreadyExists(err)
	} else {
		err = l.client.Update(ctx, cm)
		conflict = apierrors.IsConflict(err) || apierrors.IsNotFound(err)
	}
	switch {
	case err == nil:
		*s = shard{version: cm.ResourceVersion, keys: keys}
		return nil
	case !conflict:
		return l.failed("write", zone, i, err)
	}

	current, readErr := l.read(ctx, zone, i)
	if readErr != nil {
		return readErr
	}
	s.version = current.version
	if current.version != "" {
		s.keys = current.keys
	}
	return l.failed("write", zone, i, fmt.Errorf("%w: %w", errConflict, err))
}

func (l *Ledger) remove(ctx context.Context, zone types.UID, i int) error {
	if err := l.client.Delete(ctx, l.object(zone, i)); client.IgnoreNotFound(err) != nil {
		return l.failed("delete", zone, i, err)
	}
	return nil
}

func (l *Ledger) failed(action string, zone types.UID, i int, err error) error {
	return fmt.Errorf("ledger: %s ConfigMap %s/%s: %w", action, l.namespace, name(zone, i), err)
}
