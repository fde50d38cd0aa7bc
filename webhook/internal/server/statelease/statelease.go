// Package statelease stores a text in an annotation of a Lease.
package statelease

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strings"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
)

const (
	annotation = "dns.spokedns.io/state"
	// maxSize is the maximum size of the annotation in bytes. The API server accepts 256 KiB for all annotations of an object.
	maxSize = 200 << 10
	// maxUncompressedSize limits the memory for a compressed text.
	maxUncompressedSize = 64 << 20
	// compressedPrefix is the beginning of an annotation with a compressed text.
	compressedPrefix = "gzip:"
	// writeAttempts limits the attempts after conflicts: if the Lease is also used for leader election, the leader renews it every second.
	writeAttempts = 5
)

// Lease is a Lease with a text. It can also be the Lease of an election.
type Lease struct {
	Leases coordinationclient.LeaseInterface
	Name   string
	Holder string // Write fails if the Lease has another holder; "": there is no election
}

var errLost = errors.New("another replica has the Lease now")

// Read returns the text, or "" if there is none.
func (l *Lease) Read(ctx context.Context) (text string, err error) {
	lease, err := l.Leases.Get(ctx, l.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return decompress(lease.Annotations[annotation]), nil
}

// Write replaces the text. It creates the Lease if it does not exist.
func (l *Lease) Write(ctx context.Context, text string) (err error) {
	if size := len(text); size > maxSize {
		text = compress(text)
		if len(text) > maxSize {
			return fmt.Errorf("the state has %d bytes, compressed %d, and an annotation takes %d", size, len(text), maxSize)
		}
	}
	for range writeAttempts {
		err = l.tryWrite(ctx, text)
		if !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err) {
			return err
		}
	}
	return err
}

func (l *Lease) tryWrite(ctx context.Context, value string) error {
	lease, err := l.Leases.Get(ctx, l.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		metadata := metav1.ObjectMeta{Name: l.Name, Annotations: map[string]string{annotation: value}}
		_, err = l.Leases.Create(ctx, &coordinationv1.Lease{ObjectMeta: metadata}, metav1.CreateOptions{})
		return err
	}
	if err != nil {
		return err
	}

	holder := lease.Spec.HolderIdentity
	isHolder := holder != nil && *holder == l.Holder
	if l.Holder != "" && !isHolder {
		return errLost
	}
	if lease.Annotations[annotation] == value {
		return nil
	}
	metav1.SetMetaDataAnnotation(&lease.ObjectMeta, annotation, value)
	_, err = l.Leases.Update(ctx, lease, metav1.UpdateOptions{})
	return err
}

func compress(text string) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, _ = io.WriteString(z, text) // writing to a buffer cannot fail
	_ = z.Close()
	return compressedPrefix + base64.StdEncoding.EncodeToString(b.Bytes())
}

// decompress returns the text in an annotation. An invalid one is returned unchanged, so that the caller reports it.
func decompress(value string) string {
	encoded, compressed := strings.CutPrefix(value, compressedPrefix)
	if !compressed {
		return value
	}
	z, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded)))
	if err != nil {
		return value
	}
	text, err := io.ReadAll(io.LimitReader(z, maxUncompressedSize))
	if err != nil {
		return value
	}
	return string(text)
}
