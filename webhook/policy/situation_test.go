package policy_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// situation is a row of a table about www.example.org. The elements of its lists are separated by semicolons.
type situation struct {
	// These are YAML without the outer brackets: the rules of the view public, its other fields, and the rest of the configuration.
	rules, view, config string
	isDefault           bool   // Names are exclusive, as by default.
	otherView           string // These are the fields of a second view, if there is one.
	// An object is written as "ingress/a/www 10.0.0.1 {ingressClass: lan}", with its targets and further fields of claim.Claim. The
	// oldest one comes first. before are the objects of a moment ago.
	before, objects string
	unreadable      string // This kind could be read before.
	// A record is written as "ingress/a/www 10.0.0.1", with an optional set identifier such as "#blue". The label "-" is none.
	reported, published string
	facts               policy.Facts
	record              retention.Record // This is the history of the published record, for checkFindings.

	want  string          // These are the resulting records, for checkRecords.
	cause retention.Cause // This is the result for checkFindings.
	says  string          // This is a part of the explanation.
	omits string          // This is no part of the explanation. checkFindings ignores it.
}

func elements(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ';' })
}

// configuration has the targets of withNAT, and the target lan with a private address.
func (s situation) configuration(t *testing.T) policy.Config {
	t.Helper()
	var c policy.Config
	if s.otherView != "" {
		s.view += "}, {" + s.otherView
	}
	text := "{views: [{name: public, zones: [example.org], rules: [" + s.rules + "], " + s.view + "}], " + s.config + "}"
	if err := yaml.UnmarshalWithOptions([]byte(text), &c, yaml.Strict()); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(s.config, "exclusive") && !s.isDefault { // most situations tell objects apart by their namespaces
		c.Names.Exclusive = new(false)
	}
	if c.Targets == nil {
		c.Targets = withNAT().Targets
		c.Targets["lan"] = tree.Target{Static: []string{"10.9.9.9"}}
	}
	return c
}

// parseObjects parses situation.objects. The word HOST stands for www.example.org, and DNS/ for the prefix of annotations.
func parseObjects(t *testing.T, list string) (all []*claim.Claim) {
	t.Helper()
	for i, text := range elements(strings.NewReplacer("HOST", wwwHost, "DNS/", newer).Replace(list)) {
		head, fields, _ := strings.Cut(text, "{")
		words := strings.Fields(head)
		c := object(words[0], wwwHost, func(c *claim.Claim) { c.Targets, c.Created = words[1:], time.Unix(int64(i), 0) })
		encoded, err := yaml.YAMLToJSON([]byte("{" + cmp.Or(fields, "}")))
		decoder := json.NewDecoder(bytes.NewReader(encoded))
		decoder.DisallowUnknownFields()
		if err = cmp.Or(err, decoder.Decode(c)); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		all = append(all, c)
	}
	return all
}

// parseRecords parses situation.reported. A value without a dot or colon is that of a TXT record.
func parseRecords(list string) (all []*endpoint.Endpoint) {
	for _, text := range elements(list) {
		text, setID, _ := strings.Cut(text, " #")
		words := strings.Fields(text)
		e := &endpoint.Endpoint{DNSName: wwwHost, RecordType: "TXT", Targets: words[1:], SetIdentifier: setID}
		if strings.ContainsAny(words[1], ".:") {
			e.RecordType = endpoint.SuitableType(words[1])
		}
		if words[0] != "-" {
			e.WithLabel("resource", words[0])
		}
		all = append(all, e)
	}
	return all
}

func (s situation) parts(t *testing.T) policy.Parts {
	t.Helper()
	before, current := parseObjects(t, s.before), parseObjects(t, s.objects)
	index := indexOf(before...)
	for _, c := range slices.Concat(before, current) {
		index.Watch(c.Kind, true, "")
	}
	if kind, why, _ := strings.Cut(s.unreadable, ": "); kind != "" {
		index.Watch(kind, false, cmp.Or(why, "forbidden"))
	}
	for _, c := range current {
		index.Put(c)
	}
	for _, c := range before {
		if index.Get(c.Ref) == c {
			index.Delete(c.Ref)
		}
	}
	published := parseRecords(s.published)
	s.facts.Claims = index.Snapshot()
	s.facts.Published = func(_, _ string) []*endpoint.Endpoint { return published }
	s.facts.RecordObject = func(_, _, typ, setID string) (string, bool) {
		for _, e := range published {
			if e.RecordType == typ && e.SetIdentifier == setID {
				return e.Labels["resource"], true
			}
		}
		return "", false
	}
	return compiled(t, s.configuration(t)).InParts(s.facts)
}

func (s situation) adjust(t *testing.T) policy.Result {
	t.Helper()
	r, err := s.parts(t).Adjust(parseRecords(s.reported), []string{wwwHost})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// checkRecords checks what is published in each situation.
func checkRecords(t *testing.T, table map[string]situation) {
	t.Helper()
	for name, s := range table {
		r := s.adjust(t)
		var all []string
		for _, e := range r.Endpoints {
			all = append(all, strings.TrimSuffix(cmp.Or(e.Labels["resource"], "-")+" "+strings.Join(e.Targets, " ")+" #"+e.SetIdentifier, " #"))
		}
		if got := strings.Join(all, "; "); got != s.want || !strings.Contains(fmt.Sprint(r.Decisions), s.says) {
			t.Errorf("%s: got %q and %v, want %q and %q", name, got, r.Decisions, s.want, s.says)
		}
		if s.omits != "" && strings.Contains(fmt.Sprint(r.Decisions), s.omits) {
			t.Errorf("%s: got %v, want it without %q", name, r.Decisions, s.omits)
		}
	}
}

// checkFindings checks why the first published record of each situation is kept or deleted. By default, that is the address
// 203.0.113.1 of the first object.
func checkFindings(t *testing.T, table map[string]situation) {
	t.Helper()
	for name, s := range table {
		if s.published == "" {
			s.published = strings.Fields(s.before + " " + s.objects)[0] + " 203.0.113.1"
		}
		e := parseRecords(s.published)[0]
		record := retention.NewRecord("public", wwwHost, e.RecordType, e.SetIdentifier, e.Targets, e.Labels["resource"], true)
		record.IsObjectReported, record.Filter, record.RequestedAt = s.record.IsObjectReported, s.record.Filter, s.record.RequestedAt
		if got := s.parts(t).Review(&record, parseRecords(s.reported)); got.Cause != s.cause || !strings.Contains(got.Reason, s.says) {
			t.Errorf("%s: got %+v, want the cause %d and %q", name, got, s.cause, s.says)
		}
	}
}

// These rules occur in many situations.
const (
	dropB         = "{match: {namespaces: [b]}, action: drop}"
	dropLAN       = "{match: {ingressClasses: [lan]}, action: drop}"
	dropPrivate   = "{match: {targetCIDRs: [10.0.0.0/8]}, action: drop}"
	privateToHub  = "{match: {targetCIDRs: [10.0.0.0/8]}, action: rewrite, target: hub}"
	keepingIPv6   = "{action: rewrite, target: hub, keepIPv6: true}"
	allToHub      = "{action: rewrite, target: hub}"
	allToNAT      = "{action: rewrite, target: nat}"
	evenWithout   = "{action: rewrite, target: hub, evenWithoutAddress: true}"
	onlyPublicNet = "{match: {targetCIDRs: [203.0.113.0/24]}, action: keep}, {action: drop}"
	onlyEdge      = "{match: {gateways: [net/edge]}, action: keep}, {action: drop}"
	onlyHTTPS     = "{match: {gateways: [net/edge/https]}, action: keep}, {action: drop}"
	onlyClassWAN  = "{match: {ingressClasses: [wan]}, action: keep}, {action: drop}"
)

// internalView is a value for situation.otherView.
const internalView = "name: internal, zones: [example.org]"
