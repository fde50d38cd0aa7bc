package externaldns

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
)

// withEditedObjects returns a cluster whose clients get objects after edit has changed them. In this way, the linked version of
// external-dns behaves like other releases. Only responses that contain the marker are edited.
func withEditedObjects(cluster *rest.Config, marker string, edit func(*unstructured.Unstructured)) *rest.Config {
	cluster = rest.CopyConfig(cluster)
	cluster.Wrap(func(next http.RoundTripper) http.RoundTripper { return editingTransport{next, []byte(marker), edit} })
	return cluster
}

type editingTransport struct {
	next   http.RoundTripper
	marker []byte
	edit   func(*unstructured.Unstructured)
}

// RoundTrip implements http.RoundTripper.
func (t editingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.URL.Query().Has("watch") { // editedBody can only find the end of an event in JSON
		request = request.Clone(request.Context())
		request.Header.Set("Accept", runtime.ContentTypeJSON)
	}
	response, err := t.next.RoundTrip(request)
	if err != nil || response.StatusCode != http.StatusOK {
		return response, err
	}
	if response.Header.Get("Content-Type") == runtime.ContentTypeProtobuf {
		converted, err := t.toJSONIfMarked(response)
		if err != nil {
			return nil, err
		}
		if !converted {
			return response, nil
		}
	}
	response.Body = &editedBody{Closer: response.Body, values: json.NewDecoder(response.Body), transport: t}
	response.ContentLength = -1 // unknown
	return response, nil
}

// toJSONIfMarked converts a protobuf response to JSON if it has to be edited.
func (t editingTransport) toJSONIfMarked(response *http.Response) (converted bool, err error) {
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return false, err
	}
	if !bytes.Contains(body, t.marker) {
		response.Body = io.NopCloser(bytes.NewReader(body))
		return false, nil
	}

	object, err := runtime.Decode(scheme.Codecs.UniversalDeserializer(), body)
	if err != nil {
		return false, err
	}
	asJSON, err := json.Marshal(object)
	if err != nil {
		return false, err
	}
	response.Header.Set("Content-Type", runtime.ContentTypeJSON)
	response.Body = io.NopCloser(bytes.NewReader(asJSON))
	return true, nil
}

// editedBody is a response with an object, a list, or the events of a watch.
type editedBody struct {
	io.Closer
	values    *json.Decoder
	transport editingTransport
	unread    json.RawMessage // the rest of the current value
}

// Read implements io.Reader.
func (b *editedBody) Read(p []byte) (int, error) {
	if len(b.unread) == 0 {
		if err := b.loadNextValue(); err != nil {
			return 0, err
		}
	}
	n := copy(p, b.unread)
	b.unread = b.unread[n:]
	return n, nil
}

// loadNextValue reads the next JSON value into unread, and edits its objects if it contains the marker.
func (b *editedBody) loadNextValue() (err error) {
	if err := b.values.Decode(&b.unread); err != nil {
		return err
	}
	if !bytes.Contains(b.unread, b.transport.marker) {
		return nil
	}

	var value map[string]any
	if err := utiljson.Unmarshal(b.unread, &value); err != nil {
		return err
	}
	// The value is a list with items, an object itself, or an event with an object.
	items, _ := value["items"].([]any)
	for _, item := range append(items, value, value["object"]) {
		if object, ok := item.(map[string]any); ok {
			b.transport.edit(&unstructured.Unstructured{Object: object})
		}
	}
	b.unread, err = json.Marshal(value)
	return err
}

func setAnnotation(u *unstructured.Unstructured, key, value string) {
	all := map[string]string{}
	maps.Copy(all, u.GetAnnotations())
	all[key] = value
	u.SetAnnotations(all)
}

func removeAnnotation(u *unstructured.Unstructured, key string) {
	unstructured.RemoveNestedField(u.Object, "metadata", "annotations", key)
}
