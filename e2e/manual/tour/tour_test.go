package tour_test

import (
	"io/fs"
	"os"
	"slices"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/manual"
)

// tour returns the pages in the order in which the test follows them. Each continues with what the earlier ones have left.
func tour() []string {
	return []string{
		"docs/reference/rules.md",
		"docs/guides/hub-and-spoke.md",
		"docs/migrate/external-dns.md",
		"docs/quickstart.md",
		"docs/policy.md",
		"docs/guides/split-horizon.md",
		"docs/install.md",
		"docs/plan.md",
		"docs/developers/publish.md",
		"docs/developers/not-resolving.md",
		"docs/concepts.md",
		"docs/several-clusters.md",
		"docs/migrate/existing-records.md",
		"docs/troubleshooting.md",
		"docs/teams.md",
		"docs/upgrading.md",
		"docs/incidents.md",
		"docs/production.md",
	}
}

func TestTour(t *testing.T) {
	r := newReader(t, newPlatform(t))
	for _, page := range tour() {
		t.Run(page, func(t *testing.T) { r.follow(t, page) })
	}
}

// The suites release, uses and zones follow the other pages.
func TestEachPageWithCommandsToRunHasATest(t *testing.T) {
	checkout := os.DirFS(stack.Root())
	pages, err := manual.Pages(checkout)
	must(t, err)
	followedElsewhere := []string{"README.md", "docs/zones.md", "docs/zones/own-servers.md", "docs/landscape.md"}
	for _, page := range pages {
		text, err := fs.ReadFile(checkout, page)
		must(t, err)
		hasCommands := slices.ContainsFunc(manual.Blocks(string(text)), func(b manual.Block) bool { return b.Directive == "run" })
		if isFollowed := slices.Contains(tour(), page) || slices.Contains(followedElsewhere, page); hasCommands != isFollowed {
			t.Errorf("%s: has blocks to run: %t, is followed by a test: %t", page, hasCommands, isFollowed)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
