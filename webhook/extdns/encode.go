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
	list.Grow(size)
	for e := range endpoints {
		list.add(e)
	}
	return list.end()
}

// listWriter encodes an array of endpoints one by one, so that they are never all in memory.
type listWriter struct {
	bytes.Buffer
	encoder *json.Encoder
}

func newListWriter() *listWriter {
	w := &listWriter{}
	w.encoder = json.NewEncoder(&w.Buffer)
	w.WriteByte('[')
	return w
}

func (w *listWriter) isEmpty() bool { return w.Len() == len("[") }

func (w *listWriter) add(e *endpoint.Endpoint) {
	if !w.isEmpty() {
		w.WriteByte(',')
	}
	_ = w.encoder.Encode(e) // the type has nothing that cannot be encoded
	w.Truncate(w.Len() - len("\n"))
}

func (w *listWriter) end() []byte {
	w.WriteString("]\n")
	return w.Bytes()
}
