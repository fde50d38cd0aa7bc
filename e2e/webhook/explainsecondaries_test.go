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

// nameServerAt returns the records of a zone whose only name server has this address.
func nameServerAt(address string) string { return "@ NS ns\nns A " + address + "\n" }

// secondaries has the cases by zone. The webhook writes "www A 203.0.113.1" to each zone on the first server, which is a hidden primary.
// explain must only fail if it is certain that the zone's name server lacks that record.
var secondaries = map[string]struct {
	nameServer     string     // the address of the zone's only name server
	onSecondServer doctorZone // the zero value if that server does not serve the zone
	wantFailure    bool
}{
	"transferred.net": {
		nameServer:     secondServer,
		onSecondServer: doctorZone{statements: "type secondary; primaries { " + firstServer + "; };"},
	},
	"missing.net": {
		nameServer:     secondServer,
		onSecondServer: doctorZone{records: nameServerAt(secondServer)},
		wantFailure:    true,
	},
	"old.net": {
		nameServer:     secondServer,
		onSecondServer: doctorZone{records: nameServerAt(secondServer) + "www A 203.0.113.9\n"},
		wantFailure:    true,
	},
	"same.net": {
		nameServer:     secondServer,
		onSecondServer: doctorZone{records: nameServerAt(secondServer) + "www A 203.0.113.1\n"},
	},
	// The name server's own address differs, too, so the response is from another view and proves nothing.
	"other-view.net": {
		nameServer:     secondServer,
		onSecondServer: doctorZone{records: nameServerAt("10.0.0.53") + "www A 10.0.0.1\n"},
	},
	"refused.net":     {nameServer: secondServer},
	"unreachable.net": {nameServer: silentAddress},
}

// addSecondaries adds the zones of the cases to those of a server that is about to start.
func addSecondaries(server string, zones map[string]doctorZone) {
	for name, c := range secondaries {
		if server == firstServer {
			zones[name] = doctorZone{statements: "allow-update { key k; };", records: nameServerAt(c.nameServer)}
		} else if server == secondServer && c.onSecondServer != (doctorZone{}) {
			zones[name] = c.onSecondServer
		}
	}
}

// explainWaitsForSecondaries runs in the network namespace of TestDoctor.
func explainWaitsForSecondaries(t *testing.T, s *stack.Stack) {
	const apiAddr, statusAddr = "127.0.0.1:18888", "127.0.0.1:18080"
	zones := slices.Sorted(maps.Keys(secondaries))
	config := doctorConfig(t, "public", strings.Join(zones, ","), doctorBIND, "externalDNS: {registry: noop}")
	webhook := os.Getenv(doctorProgram)
	cmd := exec.Command(webhook, config, "--no-kubernetes", "--listen="+apiAddr, "--metrics-listen="+statusAddr)
	ready := stack.AnswersOK(http.DefaultClient, "http://"+statusAddr+"/readyz")
	if _, err := s.Start(t.Context(), "hidden-primary", ready, cmd); err != nil {
		t.Fatal(err)
	}
	publishWWW(t, apiAddr, zones)

	for zone, c := range secondaries {
		if err := stack.Eventually(t.Context(), 30*time.Second, func(ctx context.Context) error {
			explain := exec.CommandContext(ctx, webhook, "explain", "www."+zone, "--url=http://"+statusAddr, "--wait=1ns")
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

// publishWWW calls the webhook as external-dns would, to publish www in each zone.
func publishWWW(t *testing.T, apiAddr string, zones []string) {
	t.Helper()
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
}
