package stack

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

// WebhookProgram builds the webhook and returns its path.
func WebhookProgram(t *testing.T) string {
	t.Helper()
	path, err := Program(t.Context(), "webhook")
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// TempFile writes a file that exists until the test ends, and returns its path.
func TempFile(t *testing.T, name string, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// CanonicalRRsets converts a service's record set to canonical form. It returns nothing for SOA and NS records.
func CanonicalRRsets(t *testing.T, name, typ string, values []string) []backend.RRset {
	t.Helper()
	if typ == "SOA" || typ == "NS" {
		return nil
	}
	r := backend.RRset{Key: backend.Key{Name: name, Type: typ}}
	for _, v := range values {
		if typ == "TXT" {
			v = backend.Text(v)
		}
		r.Values = append(r.Values, v)
	}
	r, err := backend.Canonical(r)
	if err != nil {
		t.Error(err)
	}
	return []backend.RRset{r}
}
