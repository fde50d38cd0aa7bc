package externaldns

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/rest"
)

// withEditedObjects returns a cluster whose clients get objects after edit has changed them. In this way, the linked version of
// external-dns behaves like later ones. Only responses that contain the marker are edited.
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
	request = request.Clone(request.Context())
	request.Header.Set("Accept", "application/json")
	response, err := t.next.RoundTrip(request)
	if err == nil && response.StatusCode == http.StatusOK {
		response.Body = &editedBody{Closer: response.Body, values: json.NewDecoder(response.Body), transport: t}
		response.ContentLength = -1
	}
	return response, err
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
		if err := b.next(); err != nil {
			return 0, err
		}
	}
	n := copy(p, b.unread)
	b.unread = b.unread[n:]
	return n, nil
}

func (b *editedBody) next() (err error) {
	if err := b.values.Decode(&b.unread); err != nil || !bytes.Contains(b.unread, b.transport.marker) {
		return err
	}
	var value map[string]any
	if err := utiljson.Unmarshal(b.unread, &value); err != nil {
		return err
	}
	items, _ := value["items"].([]any)
	for _, item := range append(items, value, value["object"]) {
		if object, ok := item.(map[string]any); ok {
			b.transport.edit(&unstructured.Unstructured{Object: object})
		}
	}
	b.unread, err = json.Marshal(value)
	return err
}
