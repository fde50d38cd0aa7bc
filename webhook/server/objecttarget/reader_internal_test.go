package objecttarget

import (
	"encoding/json"
	"log/slog"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
)

// The reader keeps the last values of an object, whatever happens to it.
func TestTheLastAddressStays(t *testing.T) {
	changes := 0
	r := &reader{
		ref: claim.Ref{Kind: "service", Namespace: "infra", Name: "edge"}, log: slog.New(slog.DiscardHandler), onChange: func() { changes++ },
	}
	status := func(ingress string) string { return `{"status":{"loadBalancer":{"ingress":[` + ingress + `]}}}` }
	for _, step := range []struct {
		name, object, want, problem string
		changes                     int // the total so far
	}{
		{
			name:   "no object",
			object: `null`, want: "", problem: "service/infra/edge does not exist", changes: 1,
		},
		{
			name:   "addresses take precedence over a host name",
			object: status(`{"ip":"FD00:0::1"},{"ip":"10.0.0.1","hostname":"lb.example.net"}`), want: "10.0.0.1 fd00::1", changes: 2,
		},
		{
			name:   "the same addresses",
			object: status(`{"ip":"10.0.0.1"},{"ip":"fd00::1"}`), want: "10.0.0.1 fd00::1", changes: 2,
		},
		{
			name:   "an empty status",
			object: status(``), want: "10.0.0.1 fd00::1", problem: "service/infra/edge has no address", changes: 3,
		},
		{
			name:    "unusable values",
			object:  status(`{"ip":"0.0.0.0"},{"hostname":"localhost"}`),
			want:    "10.0.0.1 fd00::1",
			problem: "service/infra/edge has no address",
			changes: 3,
		},
		{
			name:   "only host names",
			object: status(`{"hostname":"b.example.net"},{"hostname":"A.example.net."}`), want: "a.example.net", changes: 4,
		},
		{
			name:    "external IPs take precedence",
			object:  `{"spec":{"externalIPs":["10.0.0.2"]},"status":{"loadBalancer":{"ingress":[{"ip":"10.0.0.3"}]}}}`,
			want:    "10.0.0.2",
			changes: 5,
		},
		{
			name:   "a Gateway",
			object: `{"status":{"addresses":[{"value":"10.0.0.4"}]}}`, want: "10.0.0.4", changes: 6,
		},
		{
			name:   "the object is deleted",
			object: `null`, want: "10.0.0.4", problem: "service/infra/edge does not exist", changes: 7,
		},
	} {
		var o *object
		if err := json.Unmarshal([]byte(step.object), &o); err != nil {
			t.Fatal(err)
		}
		r.store(t.Context(), o)
		got := strings.Join(r.values, " ")
		if got != step.want || r.problem != step.problem || changes != step.changes {
			t.Errorf("%s: %+v and %d changes, want %q, %q and %d", step.name, r, changes, step.want, step.problem, step.changes)
		}
	}
}
