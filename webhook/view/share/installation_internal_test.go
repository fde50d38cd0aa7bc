package share

import (
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

func FuzzInstallation(f *testing.F) {
	f.Add("spoke-1", "1.2.3")
	f.Add(`a b="c" at=%`, "v1+ü\n")
	f.Fuzz(func(t *testing.T, owner, version string) {
		want := Installation{Owner: owner, Cluster: "0a1b", Version: version, LastSeen: time.Unix(1e9, 0).UTC()}
		want.txt = want.encode("example.org")
		if got, ok := decodeInstallation(want.txt, "example.org"); !ok || got != want {
			t.Errorf("%q is read as %+v, want %+v", want.txt.Values, got, want)
		}
		if !backend.Reserved(want.txt.Name) {
			t.Errorf("an object could request %s", want.txt.Name)
		}
	})
}

func TestStoredHeartbeatsOfInstallations(t *testing.T) {
	const timestamp = " at=2026-01-02T03:04:05Z"
	for name, c := range map[string]struct {
		value   string
		isValid bool
	}{
		"this release":    {value: "spokedns-cluster/2 owner=spoke-1 cluster=0a1b version=1.2.3" + timestamp, isValid: true},
		"a later field":   {value: "spokedns-cluster/2 owner=spoke-1 cluster=0a1b version=9.0.0" + timestamp + " region=eu", isValid: true},
		"another owner":   {value: "spokedns-cluster/2 owner=spoke-2 cluster=0a1b version=1.2.3" + timestamp},
		"an invalid time": {value: "spokedns-cluster/2 owner=spoke-1 cluster=0a1b version=1.2.3 at=today"},
		"a later format":  {value: "spokedns-cluster/3 owner=spoke-1 cluster=0a1b version=1.2.3" + timestamp},
	} {
		// The name contains the hash of "spoke-1".
		txt := &backend.RRset{Key: backend.Key{Name: "_clusters._d28cae6776d9.example.org", Type: "TXT"}, Values: []string{c.value}}
		if _, ok := decodeInstallation(txt, "example.org"); ok != c.isValid {
			t.Errorf("%s: %q is valid: %t, want %t", name, c.value, ok, c.isValid)
		}
	}
}
