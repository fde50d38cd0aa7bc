// Package ownermap stores the ownership records of DNS services without TXT records in a ConfigMap.
package ownermap

import (
	"bytes"
	"context"
	"fmt"
	"regexp"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1apply "k8s.io/client-go/applyconfigurations/core/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/util/retry"
)

// Store is the key of one service in the ConfigMap. It implements ownerstore.Store.
type Store struct {
	Client          corev1client.ConfigMapsGetter
	Namespace, Name string
	Service         string // the name of its provider, or its URL
}

// NameFor returns the name of the ConfigMap of the webhook that has its state in a Lease.
func NameFor(lease string) string { return lease + "-owners" }

// String implements ownerstore.Store.
func (s Store) String() string { return "ConfigMap " + s.Namespace + "/" + s.Name }

var notInKeys = regexp.MustCompile(`[^-a-zA-Z0-9]+`)

func (s Store) key() string {
	return fmt.Sprintf("%.100s.json.gz", notInKeys.ReplaceAllString(s.Service, "-"))
}

// Edit implements ownerstore.Store. It creates the ConfigMap if that does not exist.
func (s Store) Edit(ctx context.Context, edit func([]byte) ([]byte, error)) error {
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error { return s.tryEdit(ctx, edit) })
	if apierrors.IsForbidden(err) {
		return fmt.Errorf("%w; allow get, create and patch for this ConfigMap", err)
	}
	return err
}

func (s Store) tryEdit(ctx context.Context, edit func([]byte) ([]byte, error)) error {
	client := s.Client.ConfigMaps(s.Namespace)
	existing, err := client.Get(ctx, s.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		existing, err = &corev1.ConfigMap{}, nil
	}
	if err != nil {
		return err
	}
	data, err := edit(existing.BinaryData[s.key()])
	if err != nil || bytes.Equal(data, existing.BinaryData[s.key()]) {
		return err
	}

	// Unlike a request to create an object, server-side apply can be allowed for one name.
	next := corev1apply.ConfigMap(s.Name, s.Namespace).WithResourceVersion(existing.ResourceVersion).
		WithLabels(map[string]string{"app.kubernetes.io/part-of": "spokedns"}).WithBinaryData(map[string][]byte{s.key(): data})
	_, err = client.Apply(ctx, next, metav1.ApplyOptions{FieldManager: "spokedns-" + s.key(), Force: true})
	return err
}
