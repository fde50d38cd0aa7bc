package archive

import (
	"context"
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/ledger"
)

const (
	indexName  = "spokedns-archive"
	contentKey = "content"
)

func (a *Archive) loadIndex(ctx context.Context) error {
	if a.loaded {
		return nil
	}
	a.copies = nil
	err := a.read(ctx, indexName, func(text string) error { return json.Unmarshal([]byte(text), &a.copies) })
	a.loaded = err == nil
	return err
}

func (a *Archive) saveIndex(ctx context.Context, copies []Copy) error {
	text, err := json.Marshal(copies)
	if err != nil {
		return err
	}
	if len(copies) == 0 {
		err = a.delete(ctx, indexName)
	} else {
		err = a.write(ctx, indexName, string(text))
	}
	a.copies = copies
	a.loaded = err == nil
	return err
}

func (a *Archive) records(ctx context.Context, c Copy) (all []backend.RRset, err error) {
	add := func(text string) error {
		sets, err := decode(text)
		all = append(all, sets...)
		return err
	}
	for i := range c.Parts {
		if err := a.read(ctx, c.part(i), add); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// read parses a ConfigMap if it exists. Users delete the ConfigMaps of records that must not come back.
func (a *Archive) read(ctx context.Context, name string, parse func(string) error) error {
	cm := a.object(name)
	if err := a.client.Get(ctx, client.ObjectKeyFromObject(cm), cm); err != nil {
		return a.failed("read", name, client.IgnoreNotFound(err))
	}
	if err := parse(cm.Data[contentKey]); err != nil {
		return a.failed("read", name, fmt.Errorf("%w; restore the ConfigMap from a backup, or delete it", err))
	}
	return nil
}

func (a *Archive) write(ctx context.Context, name, text string) error {
	cm := a.object(name)
	cm.Data = map[string]string{contentKey: text}
	err := a.client.Update(ctx, cm)
	if apierrors.IsNotFound(err) {
		err = a.client.Create(ctx, cm)
	}
	return a.failed("write", name, err)
}

func (a *Archive) delete(ctx context.Context, name string) error {
	return a.failed("delete", name, client.IgnoreNotFound(a.client.Delete(ctx, a.object(name))))
}

func (a *Archive) object(name string) *corev1.ConfigMap {
	labels := map[string]string{ledger.LabelZone: "archive"}
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: a.namespace, Name: name, Labels: labels}}
}

// failed adds the ConfigMap to an error, which may be nil.
func (a *Archive) failed(action, name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("archive: %s ConfigMap %s/%s: %w", action, a.namespace, name, err)
}
