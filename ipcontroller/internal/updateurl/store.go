package updateurl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// errReplaced reports that another replica has stored a record since this one has read it.
var errReplaced = errors.New("another replica has stored a call")

// store keeps the records in a ConfigMap, as JSON under the names of their Secrets. Further records of a URL have a
// suffix that starts with _, which no name of a Secret has.
type store struct {
	configMaps wanip.ConfigMaps
	name       string
	targets    []Target
}

// load returns the records of a URL, by their suffix.
func (s store) load(ctx context.Context, secret string) (map[string]record, error) {
	cm, err := s.get(ctx)
	if err != nil {
		return nil, err
	}
	records := map[string]record{}
	for key, value := range cm.Data {
		if secretOf(key) == secret {
			records[key[len(secret):]] = decodeRecord(value)
		}
	}
	return records, nil
}

func secretOf(key string) string {
	secret, _, _ := strings.Cut(key, "_")
	return secret
}

// replace stores a record if the stored one is still old or has been deleted, and otherwise returns errReplaced. The start of a call also
// removes the records of its single hosts, and of URLs that are no longer configured. A result does not, because the next leader may
// already have more URLs.
func (s store) replace(ctx context.Context, key string, old, next record) error {
	for {
		cm, err := s.get(ctx)
		if err != nil {
			return err
		}
		if stored := encodeRecord(decodeRecord(cm.Data[key])); stored != encodeRecord(record{}) && stored != encodeRecord(old) {
			return errReplaced
		}

		data := map[string]string{key: encodeRecord(next)}
		for other, value := range cm.Data {
			isListed := slices.ContainsFunc(s.targets, func(t Target) bool { return t.Secret == secretOf(other) })
			if other != key && (next.State != Calling || isListed && !strings.HasPrefix(other, key+hostSuffix)) {
				data[other] = value
			}
		}
		cm.Data = data
		if cm.ResourceVersion == "" {
			_, err = s.configMaps.Create(ctx, cm, metav1.CreateOptions{})
		} else {
			_, err = s.configMaps.Update(ctx, cm, metav1.UpdateOptions{})
		}
		switch {
		case err == nil:
			return nil
		case !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err): // a conflict is usually the record of another URL
			return fmt.Errorf("write ConfigMap %s: %w", s.name, err)
		}
	}
}

// get returns the ConfigMap, or a new one without a resource version.
func (s store) get(ctx context.Context) (*corev1.ConfigMap, error) {
	cm, err := s.configMaps.Get(ctx, s.name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: s.name}}, nil
	case err != nil:
		return nil, fmt.Errorf("read ConfigMap %s: %w", s.name, err)
	}
	return cm, nil
}

func encodeRecord(r record) string {
	text, _ := json.Marshal(r) // cannot fail for times of this era
	return string(text)
}

// decodeRecord returns the zero value for an invalid text, so that one more call repairs it.
func decodeRecord(text string) (r record) {
	if json.Unmarshal([]byte(text), &r) != nil {
		return record{}
	}
	if r.State == Refused && strings.HasPrefix(r.Why, "status ") { // a status alone is no refusal, but stored data can have it as one
		r.State = Failed
	}
	return r
}
