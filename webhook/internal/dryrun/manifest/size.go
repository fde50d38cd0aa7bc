package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"

	"github.com/spokedns/spokedns/program/textfile"
)

// These limits are checked before a text is parsed, which takes a hundred times its size in memory.
const (
	maxSize       = 64 << 20 // of a file; sufficient for ten thousand Ingresses in the format of kubectl
	maxObjectSize = 6 << 20  // twice as much as an API server accepts, for indentation and comments
	maxOtherSize  = 1 << 20  // of a file without manifests, which may be a configuration
)

var (
	errNoManifests = errors.New("longer than 1 MiB, and has no apiVersion: must be Kubernetes manifests")

	listKind = regexp.MustCompile(`kind["']?\s*:\s*["']?\w*List\b`)
)

// ReadAll returns a text that may have manifests. If the text is too large, it returns the part that it has read, and an error.
func ReadAll(from io.Reader) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(from, maxSize+1))
	if err != nil {
		return nil, errors.New(reason(err))
	}
	if len(text) > maxSize {
		return text, fmt.Errorf("longer than %d MiB: must be manifests, in several files if they are that many", maxSize>>20)
	}
	text = textfile.Decode(text)
	if len(text) > maxOtherSize && !bytes.Contains(text, []byte("apiVersion")) {
		return text, errNoManifests
	}
	return text, nil
}

// checkDocumentSize rejects a document that is too large for one object, unless it is a list.
func checkDocumentSize(text []byte) *yamlError {
	if len(text) <= maxObjectSize || listKind.Match(text) {
		return nil
	}
	return &yamlError{-1, fmt.Sprintf("the document is longer than %d MiB: must be one Kubernetes object, or a List", maxObjectSize>>20)}
}
