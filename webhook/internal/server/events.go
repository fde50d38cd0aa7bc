package server

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/listwatch"
	"github.com/spokedns/spokedns/program/secret"
	"github.com/spokedns/spokedns/webhook/claim/watch"
)

// eventTimeout limits how long Events are written. This happens in the background.
const eventTimeout = 10 * time.Second

// The types of Kubernetes Events.
const (
	eventNormal  = "Normal"
	eventWarning = "Warning"
)

// createPodEvent creates an Event on the webhook's own pod in the background, so that `kubectl describe pod` shows important log messages.
// It does nothing unless POD_NAME and POD_NAMESPACE are set; POD_UID and the permission to create Events are also required.
func (s *Server) createPodEvent(ctx context.Context, typ, reason, message string) {
	if s.leadership.mayWrite() {
		s.createReplicaEvent(ctx, typ, reason, message)
	}
}

// createReplicaEvent is like createPodEvent, but also works on standby. It is for problems that the leader does not have.
func (s *Server) createReplicaEvent(ctx context.Context, typ, reason, message string) {
	pod := watch.Object{
		APIVersion: "v1",
		Kind:       "Pod",
		Namespace:  os.Getenv("POD_NAMESPACE"),
		Name:       os.Getenv("POD_NAME"),
		UID:        os.Getenv("POD_UID"),
	}
	if s.cluster == nil || pod.Name == "" || pod.Namespace == "" {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), eventTimeout)
		defer cancel()
		if err := createEvent(ctx, s.cluster, pod, typ, reason, message); err != nil {
			s.log.Debug("no Kubernetes Event could be written", "error", err)
		}
	}()
}

// createObjectEvent creates an Event on an object that requests a name, unless the object is gone.
func (s *Server) createObjectEvent(ctx context.Context, e objectEvent) error {
	if err := s.leadership.standby(); err != nil {
		return err
	}
	object, err := s.watcher.Object(ctx, e.object)
	if isDeleted := listwatch.Refused(err, http.StatusNotFound); isDeleted {
		return nil
	}
	if err != nil {
		return err
	}
	return createEvent(ctx, s.cluster, object, e.typ, e.reason, e.message+e.why)
}

// errEventsForbidden is returned without the permission to create Events, which is optional.
var errEventsForbidden = errors.New("the permission to create Events is missing")

// createEvent creates an Event on an object, unless its namespace is being deleted. `kubectl describe` only shows it if the object's UID
// is correct.
func createEvent(ctx context.Context, cfg *rest.Config, object watch.Object, typ, reason, message string) error {
	client, err := rest.HTTPClientFor(cfg)
	if err != nil {
		return err
	}
	base, _, err := rest.DefaultServerUrlFor(cfg)
	if err != nil {
		return err
	}

	const maxMessage = 1024 // bytes, a limit of the API server
	now := time.Now().UTC().Format(time.RFC3339)
	body, err := json.Marshal(map[string]any{
		"apiVersion":     "v1",
		"kind":           "Event",
		"metadata":       map[string]string{"generateName": object.Name + ".", "namespace": object.Namespace},
		"involvedObject": object,
		"source":         map[string]string{"component": "spokedns-webhook"},
		"type":           typ,
		"reason":         reason,
		"message":        secret.Clipped(message, maxMessage),
		"firstTimestamp": now,
		"lastTimestamp":  now,
		"count":          1,
	})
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

	if resp.StatusCode == http.StatusCreated {
		return nil
	}
	const maxStatusBytes = 1 << 16
	answer, _ := io.ReadAll(io.LimitReader(resp.Body, maxStatusBytes))
	return errorOfRefusedEvent(resp.StatusCode, answer)
}

// errorOfRefusedEvent returns the error for a response of the API server, or nil if it only refuses because it is deleting the namespace.
func errorOfRefusedEvent(code int, answer []byte) error {
	var refusal apierrors.StatusError
	if json.Unmarshal(answer, &refusal.ErrStatus) == nil && apierrors.HasStatusCause(&refusal, corev1.NamespaceTerminatingCause) {
		return nil
	}
	const maxErrorBytes = 512
	err := fmt.Errorf("%d %s: %s", code, http.StatusText(code), secret.Clipped(string(bytes.TrimSpace(answer)), maxErrorBytes))
	if code == http.StatusForbidden {
		return fmt.Errorf("%w: %w", errEventsForbidden, err)
	}
	return err
}
