package webhook_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// secondaryAt begins the records of a zone. The name server's address must follow.
const secondaryAt = "@ NS ns\nns A "

// secondaries has the address of each zone's only name server, the zone on the second server, and whether explain must fail.
var secondaries = map[string]struct {
	address     string
	zone        doctorZone
	wantFailure bool
}{
	"transferred.net": {
		address: secondServer,
		zone:    doctorZone{statements: "type secondary; primaries { " + firstServer + "; };"},
	},
	"missing.net": {address: secondServer, zone: doctorZone{records: secondaryAt + secondServer + "\n"}, wantFailure: true},
	"old.net": {
		address:     secondServer,
		zone:        doctorZone{records: secondaryAt + secondServer + "\nwww A 203.0.113.9\n"},
		wantFailure: true,
	},
	"same.net":        {address: secondServer, zone: doctorZone{records: secondaryAt + secondServer + "\nwww A 203.0.113.1\n"}},
	"other-view.net":  {address: secondServer, zone: doctorZone{records: secondaryAt + "10.0.0.53\nwww A 10.0.0.1\n"}},
	"refused.net":     {address: secondServer},
	"unreachable.net": {address: silentAddress},
}

func addSecondaries(server string, zones map[string]doctorZone) {
	for name, c := range secondaries {
		if server == firstServer {
			zones[name] = doctorZone{"allow-update { key k; };", secondaryAt + c.address + "\n"}
		} else if server == secondServer && c.zone != (doctorZone{}) {
			zones[name] = c.zone
		}
	}
}

// explainWaitsForSecondaries runs in the network namespace of TestDoctor.
func explainWaitsForSecondaries(t *testing.T, s *stack.Stack) {
	const apiAddr, statusAddr = "127.0.0.1:18888", "127.0.0.1:18080"
	zones := slices.Sorted(maps.Keys(secondaries))
	config := doctorConfig(t, "public", strings.Join(zones, ","), doctorBIND, "externalDNS: {registry: noop}")
	cmd := exec.Command(os.Getenv(doctorProgram), config, "--no-kubernetes", "--listen="+apiAddr, "--metrics-listen="+statusAddr)
	ready := stack.AnswersOK(http.DefaultClient, "http://"+statusAddr+"/readyz")
	if _, err := s.Start(t.Context(), "hidden-primary", ready, cmd); err != nil {
		t.Fatal(err)
	}

	var endpoints []string
	for _, zone := range zones {
		endpoints = append(endpoints, `{"dnsName": "www.`+zone+`", "recordType": "A", "targets": ["203.0.113.1"]}`)
	}
	desired := "[" + strings.Join(endpoints, ",") + "]"
	// These are two synchronizations of external-dns. The first one creates the records.
	for _, call := range []struct{ method, path, body string }{
		{"GET", "records", ""},
		{"POST", "adjustendpoints", desired},
		{"POST", "records", `{"create": ` + desired + "}"},
		{"GET", "records", ""},
		{"POST", "adjustendpoints", desired},
	} {
		request, _ := http.NewRequestWithContext(t.Context(), call.method, "http://"+apiAddr+"/"+call.path, strings.NewReader(call.body))
		request.Header.Set("Content-Type", "application/external.dns.webhook+json;version=1")
		response, err := http.DefaultClient.Do(request)
		if err != nil || response.StatusCode >= http.StatusBadRequest {
			t.Fatal(call, response, err)
		}
		response.Body.Close()
	}

	for zone, c := range secondaries {
		if err := stack.Eventually(t.Context(), 30*time.Second, func(ctx context.Context) error {
			explain := exec.CommandContext(ctx, os.Getenv(doctorProgram), "explain", "www."+zone, "--url=http://"+statusAddr, "--wait=1ns")
			out, err := explain.CombinedOutput()
			failed := err != nil
			mentionsTransfers := strings.Contains(string(out), "check the zone transfers")
			if failed != c.wantFailure || mentionsTransfers != c.wantFailure {
				return fmt.Errorf("%s: %s:\n%s", zone, explain.ProcessState, out)
			}
			return nil
		}); err != nil {
			t.Error(err)
		}
	}
}
