// Package events creates the Kubernetes Events of the webhook: on its pod for its problems, and on objects for the states of their names.
package events

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"time"
	"unicode"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/webhook/claim/watch"
)

const (
	// repeatInterval is how often a lasting state gets an Event, because the API server deletes each after an hour.
	repeatInterval = 50 * time.Minute
	// minInterval is the time before a lasting state gets another Event because its reason has changed.
	minInterval = time.Minute
)

// Event is the content of a Kubernetes Event.
type Event struct {
	Type, Reason, Message string
	// ID, if set, determines the name of the Event, so that the API server refuses a second one with status 409.
	ID string
	At time.Time // when it has happened; zero means now
}

// Create creates an Event on an object. `kubectl describe` only shows it if the object's UID is correct.
func Create(ctx context.Context, cluster *rest.Config, object watch.Object, e Event) error {
	api, err := listwatch.New(cluster)
	if err != nil {
		return err
	}
	return api.Write(ctx, http.MethodPost, "/api/v1/namespaces/"+object.Namespace+"/events", nil, manifestOf(object, e, time.Now()))
}

func manifestOf(object watch.Object, e Event, now time.Time) map[string]any {
	const maxPrefix = 230 // bytes; the API server limits the name
	prefix := strings.TrimRight(object.Name[:min(len(object.Name), maxPrefix)], ".-") + "."
	metadata := map[string]string{"namespace": object.Namespace, "generateName": prefix}
	if e.ID != "" {
		hash := sha256.Sum256([]byte(object.UID + e.ID))
		metadata = map[string]string{"namespace": object.Namespace, "name": fmt.Sprintf("%s%x", prefix, hash[:8])}
	}
	stamp := cmp.Or(e.At, now).UTC().Format(time.RFC3339)
	return map[string]any{
		"apiVersion":     "v1",
		"kind":           "Event",
		"metadata":       metadata,
		"involvedObject": object,
		"source":         map[string]string{"component": "spokedns-webhook"},
		"type":           e.Type,
		"reason":         e.Reason,
		"message":        ForUsers(e.Message),
		"firstTimestamp": stamp,
		"lastTimestamp":  stamp,
		"count":          1,
	}
}

// ForUsers returns a message as the users of a namespace may get it: short, without credentials, and safe for their terminal.
func ForUsers(message string) string {
	const maxBytes = 1024 // the limit of the API server for Events
	return secret.Clipped(secret.HideInURLs(strings.Join(strings.FieldsFunc(message, unicode.IsControl), " ")), maxBytes)
}
