package move_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// site is one copy of the zones at a DNS service. It reads them without the webhook's backends.
type site interface {
	// access returns how an instance reaches the zones with a visibility; "" is any.
	access(visibility string) access
	records() []record
	// clone returns another site with the same records.
	clone() site
}

// access is what the pod of an instance needs for its provider.
type access struct {
	flags    []string
	env      []string // in its Deployment
	file     string   // a mounted file, or ""
	platform []string // variables that every pod gets
}

func newSite(t *testing.T, s *scenario) site {
	t.Helper()
	switch s.provider {
	case "aws":
		return newRoute53(t, s.zones)
	case "azure":
		return newAzure(t, s.zones)
	case "google":
		return newGoogle(t, s.zones)
	case "cloudflare":
		return newCloudflare(t, s.zones)
	case "rfc2136":
		return newBIND(t, s.zones)
	}
	return newEtcd(t)
}

// record is one value of a name.
type record struct {
	zone             zone
	name, typ, value string
	details          string // the TTL and the properties
}

func (r record) String() string {
	return fmt.Sprint(r.name, " ", r.typ, " ", r.value, " ", r.details, " in ", r.zone)
}

// escapedStar is how Route 53 writes the * of a wildcard.
const escapedStar = `\052`

// recordsOf returns the sorted records of a site, without SOA, NS, ownership records and heartbeats.
func recordsOf(s site) (all []record) {
	for _, r := range s.records() {
		r.name = strings.TrimSuffix(strings.Replace(r.name, escapedStar, "*", 1), ".")
		r.value = strings.TrimSuffix(r.value, ".")
		isAboutOwners := strings.Contains(r.value, "heritage=external-dns") || strings.Contains(r.value, "spokedns-cluster/")
		if r.typ != "SOA" && r.typ != "NS" && !isAboutOwners {
			all = append(all, r)
		}
	}
	slices.SortFunc(all, func(a, b record) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(all)
}

// onlyIn returns the records of a that b lacks.
func onlyIn(a, b []record) []record {
	return slices.DeleteFunc(slices.Clone(a), func(r record) bool { return slices.Contains(b, r) })
}

// withoutInternet returns variables with which programs can only reach loopback, and these fakes.
func withoutInternet(t *testing.T, fakes map[string]http.Handler) []string {
	t.Helper()
	proxy := must(stack.NewDivert(t.TempDir(), fakes))(t)
	t.Cleanup(proxy.Close)
	return proxy.Env()
}

func fileWith(t *testing.T, name string, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	check(t, os.WriteFile(path, content, 0o600))
	return path
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// must returns a function that returns the value, or ends a test with the error.
func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		check(t, err)
		return value
	}
}
