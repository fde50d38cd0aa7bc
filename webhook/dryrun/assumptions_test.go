package dryrun

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/dryrun/placeholder"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// The plan shows the translation of an address, so that must not be a placeholder. An address without a mapping must not get one.
func TestPlaceholdersAreNotTranslated(t *testing.T) {
	objects, _ := manifest.Read(manifest.Input{Paths: []string{"-"}, Stdin: strings.NewReader("")})
	f := &config.File{Targets: tree.Targets{"hub": {NAT: map[string]string{"10.20.128.0/17": "198.18.0.0/17"}}}}
	placeholderFor := func(assumed netip.Addr) netip.Addr {
		s := &Settings{Address: assumed, Manifests: func() *manifest.Objects { return objects }}
		return newPlaceholders([]*Settings{s}, []*config.File{f}).For(placeholder.Unknown{Description: "address", Assumed: assumed})
	}
	if mapped := netip.MustParseAddr("10.20.128.1"); placeholderFor(mapped) != mapped {
		t.Errorf("%s gets the placeholder %s", mapped, placeholderFor(mapped))
	}
	if got := placeholderFor(netip.MustParseAddr("10.20.0.1")); netip.MustParsePrefix("10.20.128.0/17").Contains(got) {
		t.Errorf("the placeholder %s has a mapping", got)
	}
}
