package extdns

import (
	"bytes"
	"encoding/json"
	"iter"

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
type listWriter struct {
	text    bytes.Buffer
	encoder *json.Encoder
}

func newListWriter() *listWriter {
	w := &listWriter{}
	w.encoder = json.NewEncoder(&w.text)
	w.text.WriteByte('[')
	return w
}

func (w *listWriter) isEmpty() bool { return w.text.Len() == len("[") }

func (w *listWriter) grow(size int) { w.text.Grow(size) }

func (w *listWriter) add(e *endpoint.Endpoint) {
	if !w.isEmpty() {
		w.text.WriteByte(',')
	}
	_ = w.encoder.Encode(e) // the type has nothing that cannot be encoded
	w.text.Truncate(w.text.Len() - len("\n"))
}

func (w *listWriter) end() []byte { return append(w.text.Bytes(), "]\n"...) }
