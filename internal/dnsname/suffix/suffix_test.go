package suffix_test

import (
	"testing"

	"github.com/spokedns/spokedns/internal/dnsname/suffix"
)

func TestIsPublic(t *testing.T) {
	for name, want := range map[string]bool{
		"org": true, "uk": true, "co.uk": true, "ck": true, "co.ck": true, "arpa": true, "in-addr.arpa": true,
		"example.org": false, "example.co.uk": false, "github.io": false, "lan": false, "internal": false, "home.arpa": false,
		"10.in-addr.arpa": false, "www.ck": false,
	} {
		if got := suffix.IsPublic(name); got != want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
