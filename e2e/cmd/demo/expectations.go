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
	var requested []*endpoint.Endpoint
	for _, r := range rows {
		requested = append(requested, &endpoint.Endpoint{DNSName: r.host, RecordType: r.typ, Targets: endpoint.Targets{r.cluster},
			Labels: endpoint.Labels{endpoint.ResourceLabelKey: r.resource}})
	}
	adjusted, err := adjustEndpoints(ctx, api, requested)
	if err != nil {
		return err
	}

	for i, r := range rows {
		rows[i].decision = decision{}
		for _, e := range adjusted {
			if e.DNSName == r.host && e.RecordType == r.typ {
				view := e.SetIdentifier // the webhook returns one endpoint for each view
				rows[i].decision[view] = e.Targets
			}
		}
	}
	return nil
}

// adjustEndpoints returns the endpoints after the webhook has applied its rules.
func adjustEndpoints(ctx context.Context, api string, in []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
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
	return out, nil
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

// show prints the table, with the rules' decisions if there are any, and reports whether every answer is correct.
func show(out *screen, rows []row) bool {
	const rulesColumn = 3
	var cells [][]cell
	answers := grader{out: out}
	headings := []string{"HOST", "KUBERNETES SAYS", "", "PUBLIC DNS", "INTERNAL DNS"}
	if rows[0].decision != nil {
		headings = slices.Insert(headings, rulesColumn, "RULES: PUBLIC | INTERNAL")
	}
	for _, r := range rows {
		line := []cell{
			{text: r.host}, {text: r.object}, {text: r.cluster, paint: out.dim},
			answers.grade(r.gotPublic, r.public),
			answers.grade(r.gotInternal, r.internal),
		}
		if r.decision != nil {
			summary := r.decision.summary("public", r.cluster) + " | " + r.decision.summary("internal", r.cluster)
			line = slices.Insert(line, rulesColumn, cell{text: summary})
		}
		cells = append(cells, line)
	}
	out.table(headings, cells)
	return out.verdict(answers.allCorrect(),
		"All answers are correct: public clients get the hub's address, internal clients the cluster's own, and no private address is public.")
}

// grader compares the answers in a table with the correct ones.
type grader struct {
	out   *screen
	wrong int
}

// grade counts an answer if it is wrong, and returns its cell. An empty want means that there must be no answer.
func (g *grader) grade(got []string, want string) cell {
	text := cmp.Or(strings.Join(got, " "), "no answer")
	correctlyAbsent := want == "" && len(got) == 0
	if text == want || correctlyAbsent {
		return cell{"✓ " + text, g.out.green}
	}
	g.wrong++
	return cell{"✗ " + text + ", must be " + cmp.Or(want, "no answer"), g.out.red}
}

func (g *grader) allCorrect() bool { return g.wrong == 0 }
