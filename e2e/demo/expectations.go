package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
)

// hubAddress is the public address of the hub's firewall, which forwards to the spokes.
const hubAddress = "203.0.113.10"

// expectation is a host that a sample requests, with its correct answers.
type expectation struct {
	host, typ        string
	object           string // description for the table
	resource         string // for the webhook: the label external-dns puts on the endpoint
	cluster          string // the address in the object's status
	public, internal string // the right answers; empty when there must be none
}

func expectations() []expectation {
	return []expectation{
		{"shop.example.org", "A", "Ingress public", "ingress/default/shop", ingressAddress, hubAddress, ingressAddress},
		{"admin.example.org", "A", "Ingress internal", "ingress/default/admin", internalAddress, "", internalAddress},
		{"api.example.org", "A", "HTTPRoute network/external", "httproute/default/api", gatewayAddress, hubAddress, gatewayAddress},
		{"wiki.example.org", "A", "HTTPRoute network/internal", "httproute/default/wiki", internalGatewayAddress, "", internalGatewayAddress},
		{"mqtt.example.org", "A", "LoadBalancer Service", "service/default/mqtt", serviceAddress, hubAddress, serviceAddress},
		{"mqtt.example.org", "AAAA", "  its IPv6", "service/default/mqtt", serviceAddress6, "", serviceAddress6},
	}
}

// answers converts an expected value to a list of records.
func answers(value string) []string {
	if value == "" {
		return nil
	}
	return []string{value}
}

// decision is the result of the rules for one host: the targets per view.
type decision map[string][]string

// fetchDecisions sends the endpoints to the running webhook, as external-dns does in every synchronization, and
// returns its decision for each host.
func fetchDecisions(ctx context.Context, api string, expected []expectation) ([]decision, error) {
	var in []*endpoint.Endpoint
	for _, l := range expected {
		in = append(in, &endpoint.Endpoint{DNSName: l.host, RecordType: l.typ, Targets: endpoint.Targets{l.cluster},
			Labels: endpoint.Labels{endpoint.ResourceLabelKey: l.resource}})
	}
	body, err := json.Marshal(in)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, api+"/adjustendpoints", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	const mediaType = "application/external.dns.webhook+json;version=1"
	req.Header.Set("Content-Type", mediaType)
	req.Header.Set("Accept", mediaType)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the webhook answers %s", resp.Status)
	}
	var out []*endpoint.Endpoint
	if err := json.NewDecoder(resp.Body).Decode(&out); err != nil {
		return nil, err
	}
	decisions := make([]decision, len(expected))
	for i, l := range expected {
		decisions[i] = decision{}
		for _, e := range out {
			if e.DNSName == l.host && e.RecordType == l.typ {
				decisions[i][e.SetIdentifier] = e.Targets
			}
		}
	}
	return decisions, nil
}

// summary describes a decision: "hub", "as is" or "nothing".
func (r decision) summary(view, cluster string) string {
	switch targets := r[view]; {
	case len(targets) == 0:
		return "nothing"
	case slices.Equal(targets, []string{hubAddress}):
		return "hub"
	case slices.Equal(targets, []string{cluster}):
		return "as is"
	default:
		return strings.Join(targets, " ")
	}
}
