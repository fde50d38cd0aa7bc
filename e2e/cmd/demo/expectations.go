package main

import (
	"bytes"
	"cmp"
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
		{
			host: "shop.example.org", typ: "A", object: "Ingress public", resource: "ingress/default/shop",
			cluster: ingressAddress, public: hubAddress, internal: ingressAddress,
		},
		{
			host: "admin.example.org", typ: "A", object: "Ingress internal", resource: "ingress/default/admin",
			cluster: internalAddress, public: "", internal: internalAddress,
		},
		{
			host: "api.example.org", typ: "A", object: "HTTPRoute network/external", resource: "httproute/default/api",
			cluster: gatewayAddress, public: hubAddress, internal: gatewayAddress,
		},
		{
			host: "wiki.example.org", typ: "A", object: "HTTPRoute network/internal", resource: "httproute/default/wiki",
			cluster: internalGatewayAddress, public: "", internal: internalGatewayAddress,
		},
		{
			host: "mqtt.example.org", typ: "A", object: "LoadBalancer Service", resource: "service/default/mqtt",
			cluster: serviceAddress, public: hubAddress, internal: serviceAddress,
		},
		{
			host: "mqtt.example.org", typ: "AAAA", object: "  its IPv6", resource: "service/default/mqtt",
			cluster: serviceAddress6, public: "", internal: serviceAddress6,
		},
	}
}

// decision is the result of the rules for one host: the targets per view.
type decision map[string][]string

// addDecisions sends the endpoints to the running webhook, as external-dns does in every synchronization, and
// stores its decision in each row.
func addDecisions(ctx context.Context, api string, rows []row) error {
	var in []*endpoint.Endpoint
	for _, r := range rows {
		in = append(in, &endpoint.Endpoint{DNSName: r.host, RecordType: r.typ, Targets: endpoint.Targets{r.cluster},
			Labels: endpoint.Labels{endpoint.ResourceLabelKey: r.resource}})
	}
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, api+"/adjustendpoints", bytes.NewReader(body))
	if err != nil {
		return err
	}
	const mediaType = "application/external.dns.webhook+json;version=1"
	req.Header.Set("Content-Type", mediaType)
	req.Header.Set("Accept", mediaType)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("the webhook answers %s", resp.Status)
	}

	var out []*endpoint.Endpoint
	if err := json.NewDecoder(resp.Body).Decode(&out); err != nil {
		return err
	}
	for i, r := range rows {
		rows[i].decision = decision{}
		for _, e := range out {
			if e.DNSName == r.host && e.RecordType == r.typ {
				rows[i].decision[e.SetIdentifier] = e.Targets
			}
		}
	}
	return nil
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

// answersPerRow is the number of answers in a row of each scene's table.
const answersPerRow = 2

// show prints the table, with the rules' decisions if there are any, and reports whether every answer is correct.
func show(out *screen, rows []row) bool {
	const rulesColumn = 3
	var cells [][]cell
	correct := 0
	headings := []string{"HOST", "KUBERNETES SAYS", "", "PUBLIC DNS", "INTERNAL DNS"}
	if rows[0].decision != nil {
		headings = slices.Insert(headings, rulesColumn, "RULES: PUBLIC | INTERNAL")
	}
	for _, r := range rows {
		line := []cell{
			{text: r.host}, {text: r.object}, {text: r.cluster, paint: out.dim},
			answerCell(out, r.gotPublic, r.public, &correct),
			answerCell(out, r.gotInternal, r.internal, &correct),
		}
		if r.decision != nil {
			summary := r.decision.summary("public", r.cluster) + " | " + r.decision.summary("internal", r.cluster)
			line = slices.Insert(line, rulesColumn, cell{text: summary})
		}
		cells = append(cells, line)
	}
	out.table(headings, cells)
	return out.verdict(correct == answersPerRow*len(rows),
		"All answers are correct: public clients get the hub's address, internal clients the cluster's own, and no private address is public.")
}

// answerCell formats an answer, and increments the counter if the answer is correct.
func answerCell(out *screen, got []string, want string, correct *int) cell {
	text := cmp.Or(strings.Join(got, " "), "no answer")
	correctlyAbsent := want == "" && len(got) == 0
	if text == want || correctlyAbsent {
		*correct++
		return cell{"✓ " + text, out.green}
	}
	return cell{"✗ " + text + ", must be " + cmp.Or(want, "no answer"), out.red}
}
