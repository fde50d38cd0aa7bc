package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"

	"github.com/spokedns/spokedns/internal/textfile"
)

const mebibyte = 1 << 20

// These limits are checked before a text is parsed, which takes a hundred times its size in memory.
const (
	maxSize       = 64 * mebibyte // of a file; sufficient for ten thousand Ingresses in the format of kubectl
	maxObjectSize = 6 * mebibyte  // twice as much as an API server accepts, for indentation and comments
	maxOtherSize  = 1 * mebibyte  // of a file without manifests, which may be a configuration
)

var (
	errNoManifests = errors.New("longer than 1 MiB, and has no apiVersion: must be Kubernetes manifests")

	listKind = regexp.MustCompile(`kind["']?\s*:\s*["']?\w*List\b`)
)

// ReadAll returns a text that may have manifests. If the text is too large, it returns the part that it has read, and an error.
func ReadAll(from io.Reader) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(from, maxSize+1)) // one more byte shows that the text is too long
	if err != nil {
		return nil, errors.New(reason(err))
	}
	if len(text) > maxSize {
		return text, fmt.Errorf("longer than %d MiB: must be manifests, in several files if they are that many", maxSize/mebibyte)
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
	what := fmt.Sprintf("the document is longer than %d MiB: must be one Kubernetes object, or a List", maxObjectSize/mebibyte)
	return &yamlError{unknownLine, what}
}
