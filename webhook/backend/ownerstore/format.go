package ownerstore

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

const (
	formatVersion = 1
	// maxDecodedSize limits the memory for a document.
	maxDecodedSize = 64 << 20
)

// document is the stored form of the entries: JSON, compressed with gzip. docs/design/backends.md describes it.
type document struct {
	Version int           `json:"version"`
	Records []storedEntry `json:"records"`
}

type storedEntry struct {
	Name string `json:"name"`
	Type string `json:"type"`
	entry
}

func encode(e entries) []byte {
	d := document{Version: formatVersion, Records: make([]storedEntry, 0, len(e))}
	for key, x := range e {
		d.Records = append(d.Records, storedEntry{key.Name, key.Type, x})
	}
	slices.SortFunc(d.Records, func(a, b storedEntry) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Type, b.Type)) })
	var data bytes.Buffer
	z := gzip.NewWriter(&data)
	_ = json.NewEncoder(z).Encode(d) // strings can be encoded, and writing to a buffer cannot fail
	_ = z.Close()
	return data.Bytes()
}

func decode(data []byte) (entries, error) {
	e := entries{}
	if len(data) == 0 {
		return e, nil
	}
	d, err := readDocument(data)
	if err != nil {
		return nil, fmt.Errorf("they cannot be read, so nothing is changed: %w. If you delete them, no name is lost", err)
	}
	for _, r := range d.Records {
		e[backend.Key{Name: r.Name, Type: r.Type}] = r.entry
	}
	return e, nil
}

func readDocument(data []byte) (d document, _ error) {
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return d, err
	}
	text, err := io.ReadAll(io.LimitReader(z, maxDecodedSize)) // unlike a JSON decoder, this reaches the checksum
	if err != nil {
		return d, err
	}
	if err := json.Unmarshal(text, &d); err != nil {
		return d, err
	}
	if d.Version != formatVersion {
		return d, fmt.Errorf("their format has version %d, and this release reads version %d", d.Version, formatVersion)
	}
	for _, r := range d.Records {
		if len(r.Values) > 0 && (r.OwnershipName == "" || len(r.Ownership) == 0) {
			return d, fmt.Errorf("%s %s has no ownership record", r.Name, r.Type)
		}
	}
	return d, nil
}
