// Package statelease stores texts in annotations of a Lease.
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
	"sync/atomic"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
)

// Slot is one of the texts of a Lease.
type Slot int8

// The slots.
const (
	State         Slot = iota // what the leader must know after a restart
	Confirmations             // what users have confirmed
)

// place returns the annotation of a slot, and its maximum size in bytes. The API server accepts 256 KiB for all annotations of an object.
func (s Slot) place() (annotation string, maxSize int) {
	if s == Confirmations {
		return "dns.spokedns.io/confirmed", 48 << 10
	}
	return "dns.spokedns.io/state", 200 << 10
}

const (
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
	Slot   Slot
	Holder string // Write fails if the Lease has another holder; "": there is no election

	uid atomic.Pointer[types.UID]
}

// UID returns the UID that the Lease had when it was last read or written, or "".
func (l *Lease) UID() types.UID {
	if uid := l.uid.Load(); uid != nil {
		return *uid
	}
	return ""
}

// ErrTooLarge is returned for a text that does not fit into its slot.
var ErrTooLarge = errors.New("the text is too large for an annotation")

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
	l.uid.Store(&lease.UID)
	annotation, _ := l.Slot.place()
	return decompress(lease.Annotations[annotation]), nil
}

// Write replaces the text. It creates the Lease if it does not exist.
func (l *Lease) Write(ctx context.Context, text string) error {
	return l.Edit(ctx, func(string) string { return text })
}

// Edit replaces the text by the result of edit, which it calls again after a conflict. The result "" removes the annotation.
func (l *Lease) Edit(ctx context.Context, edit func(text string) string) (err error) {
	for range writeAttempts {
		err = l.tryEdit(ctx, edit)
		if !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err) {
			return err
		}
	}
	return err
}

func (l *Lease) tryEdit(ctx context.Context, edit func(string) string) error {
	lease, err := l.Leases.Get(ctx, l.Name, metav1.GetOptions{})
	exists := !apierrors.IsNotFound(err)
	switch {
	case !exists:
		lease = &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: l.Name}}
	case err != nil:
		return err
	case l.Holder != "" && (lease.Spec.HolderIdentity == nil || *lease.Spec.HolderIdentity != l.Holder):
		return errLost
	}

	annotation, maxSize := l.Slot.place()
	value := edit(decompress(lease.Annotations[annotation]))
	if size := len(value); size > maxSize {
		value = compress(value)
		if len(value) > maxSize {
			return fmt.Errorf("%w: it has %d bytes, compressed %d, and the limit is %d", ErrTooLarge, size, len(value), maxSize)
		}
	}
	if lease.Annotations[annotation] == value {
		l.uid.Store(&lease.UID)
		return nil
	}
	metav1.SetMetaDataAnnotation(&lease.ObjectMeta, annotation, value)
	if value == "" {
		delete(lease.Annotations, annotation)
	}
	if exists {
		lease, err = l.Leases.Update(ctx, lease, metav1.UpdateOptions{})
	} else {
		lease, err = l.Leases.Create(ctx, lease, metav1.CreateOptions{})
	}
	if err == nil {
		l.uid.Store(&lease.UID)
	}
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
