package manifest

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// state contains the objects of a Server at one moment. It is immutable.
type state struct {
	*Objects
	version  int // the resource version of its last change
	history  map[identity]objectHistory
	replaced chan struct{} // closed when the Server has a newer state
}

// objectHistory contains the resource versions at which an object was created and last changed. Deleted objects are kept, because a client
// may have to be notified.
type objectHistory struct {
	object               *unstructured.Unstructured
	createdIn, changedIn int // resource versions
	deleted              bool
}

// successor returns the next state, or nil if it would have the same objects.
func (s *state) successor(o *Objects) *state {
	next := &state{
		Objects:  o,
		version:  s.version + 1,
		history:  make(map[identity]objectHistory, len(o.all)),
		replaced: make(chan struct{}),
	}
	isNeeded := s.version == 0 // the first state is needed even without objects
	for _, u := range o.all {
		id := identityOf(u)
		old, known := s.history[id]
		switch {
		case !known:
			next.history[id] = objectHistory{object: u, createdIn: next.version, changedIn: next.version}
			isNeeded = true
		case old.deleted || !sameJSON(old.object.Object, u.Object):
			next.history[id] = objectHistory{object: u, createdIn: old.createdIn, changedIn: next.version}
			isNeeded = true
		default:
			next.history[id] = old
		}
	}

	for id, old := range s.history {
		if _, exists := next.history[id]; exists {
			continue
		}
		if !old.deleted {
			old.deleted = true
			old.changedIn = next.version
			isNeeded = true
		}
		next.history[id] = old
	}
	if !isNeeded {
		return nil
	}
	return next
}

// sameJSON compares two values of unstructured objects. It avoids reflection for the common types, which is several times as fast.
func sameJSON(a, b any) bool {
	switch a := a.(type) {
	case string:
		return a == b
	case map[string]any:
		b, isMap := b.(map[string]any)
		return isMap && maps.EqualFunc(a, b, sameJSON)
	case []any:
		b, isList := b.([]any)
		return isList && slices.EqualFunc(a, b, sameJSON)
	}
	return reflect.DeepEqual(a, b)
}

// selection describes the objects that a request selects.
type selection struct {
	schema.GroupVersionKind
	namespace string
	fields    fields.Selector
	labels    labels.Selector
}

func (s selection) matches(u *unstructured.Unstructured) bool {
	return s.matchesIdentity(u) && s.labels.Matches(labels.Set(u.GetLabels()))
}

// matchesIdentity reports whether the kind, the namespace and the name of an object are selected. They never change.
func (s selection) matchesIdentity(u *unstructured.Unstructured) bool {
	if u.Object["kind"] != s.Kind { // a shortcut for most objects
		return false
	}
	isInNamespace := s.namespace == "" || s.namespace == u.GetNamespace()
	return u.GroupVersionKind().GroupKind() == s.GroupKind() && isInNamespace &&
		s.fields.Matches(fields.Set{"metadata.name": u.GetName(), "metadata.namespace": u.GetNamespace()})
}

// object returns an object in the requested API version. The fields that clients read are the same in all versions.
func (s selection) object(history objectHistory) map[string]any {
	object := maps.Clone(history.object.Object)
	object["apiVersion"] = s.GroupVersion().String()
	metadata, _ := object["metadata"].(map[string]any)
	metadata = maps.Clone(metadata)
	metadata["resourceVersion"] = strconv.Itoa(history.changedIn)
	object["metadata"] = metadata
	return object
}

func (s *state) list(selected selection) []map[string]any {
	found := []map[string]any{}
	for _, u := range s.all {
		if selected.matches(u) {
			found = append(found, selected.object(s.history[identityOf(u)]))
		}
	}
	return found
}

// writeChanges writes the changes after a resource version. If an object no longer matches the selection, the client is notified that it
// was deleted. The order is that of the changes, and the same each time.
func (s *state) writeChanges(version int, selected selection, write func(event string, object map[string]any)) {
	var changed []objectHistory
	for _, history := range s.history {
		if history.changedIn > version && selected.matchesIdentity(history.object) {
			changed = append(changed, history)
		}
	}
	slices.SortFunc(changed, func(a, b objectHistory) int {
		return cmp.Or(cmp.Compare(a.changedIn, b.changedIn), cmp.Compare(a.object.GetNamespace(), b.object.GetNamespace()),
			cmp.Compare(a.object.GetName(), b.object.GetName()))
	})
	for _, history := range changed {
		isSelected := !history.deleted && selected.matches(history.object)
		clientMayKnowIt := history.createdIn <= version
		switch {
		case isSelected && clientMayKnowIt:
			write("MODIFIED", selected.object(history))
		case isSelected:
			write("ADDED", selected.object(history))
		case clientMayKnowIt:
			write("DELETED", selected.object(history))
		}
	}
}

// watch reports changes until ctx is canceled or the requested timeout expires. It first reports all objects, unless the client knows them
// from a list.
func (s *Server) watch(ctx context.Context, selected selection, query url.Values) (io.ReadCloser, *apierrors.StatusError) {
	sendInitial := query.Get("sendInitialEvents") == "true"
	from := 0 // the resource version that the client knows
	if text := query.Get("resourceVersion"); !sendInitial && text != "" {
		var err error
		if from, err = strconv.Atoi(text); err != nil {
			return nil, apierrors.NewBadRequest("resourceVersion: " + strconv.Quote(text) + ": must be a number")
		}
	}

	ctx, cancel := withRequestedTimeout(ctx, query)
	reader, writer := io.Pipe()
	stream := json.NewEncoder(writer)
	write := func(event string, object map[string]any) {
		_ = stream.Encode(map[string]any{"type": event, "object": object}) // an error means that the client has disconnected
	}
	go func() {
		defer writer.Close()
		defer cancel()
		for {
			current := s.current.Load()
			current.writeChanges(from, selected, write)
			from = current.version
			if sendInitial {
				sendInitial = false
				write("BOOKMARK", selected.endOfInitialEvents(from))
			}
			select {
			case <-ctx.Done():
				return
			case <-current.replaced:
			}
		}
	}()
	return watchBody{reader, cancel}, nil
}

func withRequestedTimeout(ctx context.Context, query url.Values) (context.Context, context.CancelFunc) {
	if seconds, err := strconv.Atoi(query.Get("timeoutSeconds")); err == nil && seconds > 0 {
		return context.WithTimeout(ctx, time.Duration(seconds)*time.Second)
	}
	return context.WithCancel(ctx)
}

// endOfInitialEvents returns the bookmark by which a client knows that it has received all existing objects.
func (s selection) endOfInitialEvents(version int) map[string]any {
	return map[string]any{
		"apiVersion": s.GroupVersion().String(),
		"kind":       s.Kind,
		"metadata": map[string]any{
			"resourceVersion": strconv.Itoa(version),
			"annotations":     map[string]any{metav1.InitialEventsAnnotationKey: "true"},
		},
	}
}

// watchBody is the body of the response to a watch. Closing it ends the watch.
type watchBody struct {
	*io.PipeReader
	cancel context.CancelFunc
}

// Close implements io.Closer.
func (b watchBody) Close() error {
	b.cancel()
	return b.PipeReader.Close()
}
