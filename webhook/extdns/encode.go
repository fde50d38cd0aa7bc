package extdns

import (
	"iter"
	"slices"

	"github.com/segmentio/encoding/json"
	"sigs.k8s.io/external-dns/endpoint"
)

// Encode returns the JSON of endpoints, each of which may only be valid until the next one. size is the expected number of bytes.
func Encode(endpoints iter.Seq[*endpoint.Endpoint], size int) []byte {
	list := newListWriter()
	list.grow(size)
	for e := range endpoints {
		list.add(e)
	}
	return list.end()
}

// listWriter encodes an array of endpoints one by one, so that they are never all in memory.
type listWriter struct{ text []byte }

func newListWriter() *listWriter { return &listWriter{text: []byte("[")} }

func (w *listWriter) isEmpty() bool { return len(w.text) == len("[") }

func (w *listWriter) grow(size int) { w.text = slices.Grow(w.text, size) }

func (w *listWriter) add(e *endpoint.Endpoint) {
	if !w.isEmpty() {
		w.text = append(w.text, ',')
	}
	// Each synchronization encodes all names twice, and encoding/json needs three times as long.
	w.text, _ = json.Append(w.text, e, json.EscapeHTML|json.SortMapKeys) // the type has nothing that cannot be encoded
}

func (w *listWriter) end() []byte { return append(w.text, "]\n"...) }
