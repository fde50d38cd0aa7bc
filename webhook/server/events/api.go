// Package events creates the Kubernetes Events of the webhook: on its pod for its problems, and on objects for the states of their names.
package events

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
	"unicode"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/webhook/claim/watch"
)

const (
	// Timeout limits the creation of one Event.
	Timeout = 10 * time.Second
	// repeatInterval is how often a lasting state gets an Event, because the API server deletes each after an hour.
	repeatInterval = 50 * time.Minute
	// minInterval is the time before a lasting state gets another Event because its reason has changed.
	minInterval = time.Minute
)

// Event is the content of a Kubernetes Event.
type Event struct {
	Type, Reason, Message string
	// ID, if set, determines the name of the Event, so that the API server refuses a second one with ErrExists.
	ID string
}

// The errors of Create that callers can handle.
var (
	ErrForbidden = errors.New("the permission to create Events is missing") // it is optional
	ErrExists    = errors.New("the Event exists")
)

// Create creates an Event on an object, unless its namespace is being deleted. `kubectl describe` only shows it if the object's UID is
// correct.
func Create(ctx context.Context, cluster *rest.Config, object watch.Object, e Event) error {
	client, err := rest.HTTPClientFor(cluster)
	if err != nil {
		return err
	}
	base, _, err := rest.DefaultServerUrlFor(cluster)
	if err != nil {
		return err
	}
	body, err := json.Marshal(manifestOf(object, e, time.Now()))
	if err != nil {
		return err
	}

	url := base.JoinPath("api", "v1", "namespaces", object.Namespace, "events").String()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	const maxResponseBytes = 1 << 16
	answer, _ := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes))
	if resp.StatusCode == http.StatusCreated {
		return nil
	}
	return errorOfRefusedEvent(resp.StatusCode, answer)
}

func manifestOf(object watch.Object, e Event, now time.Time) map[string]any {
	const maxMessage, maxPrefix = 1024, 230 // bytes; the API server limits the message and the name
	prefix := strings.TrimRight(object.Name[:min(len(object.Name), maxPrefix)], ".-") + "."
	metadata := map[string]string{"namespace": object.Namespace, "generateName": prefix}
	if e.ID != "" {
		hash := sha256.Sum256([]byte(object.UID + e.ID))
		metadata = map[string]string{"namespace": object.Namespace, "name": fmt.Sprintf("%s%x", prefix, hash[:8])}
	}
	withoutControls := strings.Join(strings.FieldsFunc(e.Message, unicode.IsControl), " ") // kubectl prints the message to a terminal
	stamp := now.UTC().Format(time.RFC3339)
	return map[string]any{
		"apiVersion":     "v1",
		"kind":           "Event",
		"metadata":       metadata,
		"involvedObject": object,
		"source":         map[string]string{"component": "spokedns-webhook"},
		"type":           e.Type,
		"reason":         e.Reason,
		"message":        secret.Clipped(secret.HideInURLs(withoutControls), maxMessage),
		"firstTimestamp": stamp,
		"lastTimestamp":  stamp,
		"count":          1,
	}
}

// errorOfRefusedEvent returns the error for a response of the API server, or nil if it only refuses because it is deleting the namespace.
func errorOfRefusedEvent(code int, answer []byte) error {
	var refusal apierrors.StatusError
	if json.Unmarshal(answer, &refusal.ErrStatus) == nil && apierrors.HasStatusCause(&refusal, corev1.NamespaceTerminatingCause) {
		return nil
	}
	const maxErrorBytes = 512
	err := fmt.Errorf("%d %s: %s", code, http.StatusText(code), secret.Clipped(string(bytes.TrimSpace(answer)), maxErrorBytes))
	switch code {
	case http.StatusForbidden:
		return fmt.Errorf("%w: %w", ErrForbidden, err)
	case http.StatusConflict:
		return ErrExists
	}
	return err
}

// gistOf returns a message without its numbers, so that another time, port or count does not cause another Event.
func gistOf(message string) string {
	return strings.Join(strings.FieldsFunc(message, unicode.IsDigit), "")
}
