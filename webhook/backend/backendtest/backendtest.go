// Package backendtest is the conformance suite for backend.Backend. A backend's test calls Run with a Harness for its service.
//
// Most tests are groups of steps (groups_*.go), and each step lists the desired records of the whole zone. The suite applies the difference
// from List. It then requires that List returns the desired records, and that repeating the Apply changes nothing.
//
// The other tests are scenarios (scenarios_*.go), which cover conflicts, guards, lost responses, concurrent writers and canceled contexts.
// Attributes are specific to a service, so the harness provides samples of them (see Policy).
//
// No test is skipped. If Limits excludes a record, the backend must reject it, and the suite logs the reason.
package backendtest

import (
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Harness creates the backends under test.
type Harness struct {
	// Fresh returns a backend with an empty zone, and releases both with t.Cleanup. Every subtest calls it at least once.
	Fresh func(t *testing.T) Subject

	// Unknown is a zone that does not exist in the service, for which List and Apply must fail. Leave it empty if the service cannot detect
	// unknown zones. List must then return no RRsets for them.
	Unknown string

	// Names is the number of names in the largest test zone. The default is 2,000, or 200 with `go test -short`.
	Names int

	// Small is like Fresh, but its zone is full with 20 to 60 records. It is nil if the service does not limit the size of a zone.
	Small func(t *testing.T) Subject

	// Many returns a backend with these empty zones. If it is nil, the suite only uses the zones of Fresh.
	Many func(t *testing.T, zones []string) backend.Backend

	// Zones is the number of zones for Many. The default is 200, or 20 with `go test -short`.
	Zones int

	// Policies are samples of the attributes that the service stores, for backends whose Limits.Attrs is not empty.
	Policies []Policy
}

// Subject is a backend under test with one empty zone. Only Backend and Zone are required.
type Subject struct {
	Backend backend.Backend
	Zone    string

	// Other is a second empty zone of the same backend.
	Other string

	// Verify queries the service over DNS and fails the test unless the answers have exactly the canonical values of each RRset. An RRset
	// without Values must have no answer, and NS records below the apex are returned as a referral. Verify may wait for changes to propagate.
	Verify func(t *testing.T, zone string, want []backend.RRset)

	// Put creates or replaces an RRset, and Remove deletes one. Both bypass the backend, as another writer would. If they are nil, the suite
	// writes through the backend from Reopen.
	Put    func(t *testing.T, zone string, r backend.RRset)
	Remove func(t *testing.T, zone string, key backend.Key)

	// Reopen returns a new backend for the same zones, to simulate a second writer or a restart. If it is nil, the suite uses Backend.
	Reopen func(t *testing.T) backend.Backend
}

// Run tests that a backend fulfills the contract of backend.Backend.
func Run(t *testing.T, h Harness) {
	t.Helper()
	t.Run("limits", func(t *testing.T) { requireConsistentLimits(t, h.Fresh(t).Backend.Limits()) })
	for _, g := range groups() {
		t.Run(strings.ReplaceAll(g.name, " ", "-"), func(t *testing.T) { runGroup(t, h.Fresh(t), g) })
	}
	for _, s := range scenarios() {
		t.Run(strings.ReplaceAll(s.name, " ", "-"), func(t *testing.T) { s.check(t, h, open(t, h)) })
	}
	t.Run("policies", func(t *testing.T) { runPolicies(t, h) })
}

// scenario is a conformance test that cannot be written as a group of steps.
type scenario struct {
	name  string
	check func(t *testing.T, h Harness, z *zone)
}

func scenarios() []scenario {
	return slices.Concat(writerScenarios(), failureScenarios(), unitScenarios(), ttlScenarios(), zoneScenarios(), sharingScenarios(),
		scaleScenarios(), limitScenarios())
}
