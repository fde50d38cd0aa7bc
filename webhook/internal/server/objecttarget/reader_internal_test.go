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
		object, want, problem string
		changes               int
	}{
		{`null`, "", "service/infra/edge does not exist", 0},
		{status(`{"ip":"FD00:0::1"},{"ip":"10.0.0.1","hostname":"lb.example.net"}`), "10.0.0.1 fd00::1", "", 1},
		{status(`{"ip":"10.0.0.1"},{"ip":"fd00::1"}`), "10.0.0.1 fd00::1", "", 1},
		{status(``), "10.0.0.1 fd00::1", "service/infra/edge has no address", 1},
		{status(`{"ip":"0.0.0.0"},{"hostname":"localhost"}`), "10.0.0.1 fd00::1", "service/infra/edge has no address", 1},
		{status(`{"hostname":"b.example.net"},{"hostname":"A.example.net."}`), "a.example.net", "", 2},
		{`{"spec":{"externalIPs":["10.0.0.2"]},"status":{"loadBalancer":{"ingress":[{"ip":"10.0.0.3"}]}}}`, "10.0.0.2", "", 3},
		{`{"status":{"addresses":[{"value":"10.0.0.4"}]}}`, "10.0.0.4", "", 4},
		{`null`, "10.0.0.4", "service/infra/edge does not exist", 4},
	} {
		var o *object
		if err := json.Unmarshal([]byte(step.object), &o); err != nil {
			t.Fatal(err)
		}
		r.store(t.Context(), o)
		if got := strings.Join(r.current.Values, " "); got != step.want || r.current.Problem != step.problem || changes != step.changes {
			t.Errorf("after %s: %+v and %d changes, want %q, %q and %d", step.object, r.current, changes, step.want, step.problem, step.changes)
		}
	}
}
