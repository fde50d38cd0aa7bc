package demo_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/command/demo"
	"github.com/spokedns/spokedns/webhook/status"
)

func table(rows ...demo.Row) *demo.Table {
	return &demo.Table{Views: []string{"public", "internal"}, Rows: rows}
}

func row(host string, answers ...demo.Answer) demo.Row {
	return demo.Row{Host: host, Type: "A", Objects: "ingress nginx", Targets: []string{"10.0.0.1"}, Answers: answers}
}

func answer(why string, values ...string) demo.Answer {
	rule, _, _ := strings.Cut(why, " by ")
	return demo.Answer{Rule: rule, Why: why, Values: values}
}

func TestChanges(t *testing.T) {
	hub := answer("rewrite to hub by rule 2", "203.0.113.10")
	keep := answer("keep by rule 1", "10.0.0.1")
	drop := answer("drop by rule 1")
	for _, c := range []struct {
		label       string
		before, now *demo.Table
		want        []string
	}{
		{label: "nothing", before: table(row("a", hub, keep)), now: table(row("a", hub, keep)), want: nil},
		{
			label:  "an address",
			before: table(row("a", hub, keep)),
			now:    table(row("a", hub, answer("keep by rule 1", "10.0.0.2"))),
			want: []string{
				"a A: internal 10.0.0.1 → 10.0.0.2, keep by rule 1",
			},
		},
		{
			label:  "a rule",
			before: table(row("a", hub, keep)),
			now:    table(row("a", drop, keep)),
			want:   []string{"a A: public 203.0.113.10 → no answer, drop by rule 1"},
		},
		{
			label:  "another rule with the same result",
			before: table(row("a", hub, keep)),
			now:    table(row("a", hub, answer("rewrite to site by rule 7", "10.0.0.1"))),
			want:   []string{"a A: internal still 10.0.0.1, rewrite to site by rule 7"},
		},
		{
			label:  "a renumbered rule",
			before: table(row("a", hub, keep)),
			now:    table(row("a", hub, answer("keep by rule 2", "10.0.0.1"))),
			want:   nil,
		},
		{
			label:  "a new name",
			before: table(),
			now:    table(row("a", hub, keep), row("b", drop, keep)),
			want: []string{
				"a A: public 203.0.113.10, rewrite to hub by rule 2; internal 10.0.0.1, keep by rule 1",
				"b A: public no answer, drop by rule 1; internal 10.0.0.1, keep by rule 1",
			},
		},
		{
			label:  "a name is gone",
			before: table(row("a", hub, keep), row("b", drop, keep)),
			now:    table(),
			want: []string{
				"a A: public 203.0.113.10 → no answer; internal 10.0.0.1 → no answer, no object requests it any more",
				"b A: internal 10.0.0.1 → no answer, no object requests it any more",
			},
		},
		{
			label:  "a view is gone",
			before: table(row("a", hub, keep)),
			now:    &demo.Table{Views: []string{"internal"}, Rows: []demo.Row{row("a", keep)}},
			want: []string{
				"a A: public 203.0.113.10 → no answer, there is no such view any more",
			},
		},
	} {
		if diff := cmp.Diff(c.want, c.now.ChangesSince(c.before)); diff != "" {
			t.Errorf("%s: %s", c.label, diff)
		}
	}
}

// Each name whose answer has changed has exactly one line, and no other name has one.
func TestEveryChangedAnswerHasALine(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func(label string) *demo.Table {
			all := table()
			for _, host := range []string{"a", "b", "c"} {
				if rapid.Bool().Draw(t, label+host) {
					drawn := func(view string) demo.Answer {
						return answer("keep by rule 1", rapid.SampledFrom([]string{"10.0.0.1", "10.0.0.2"}).Draw(t, view))
					}
					all.Rows = append(all.Rows, row(host, drawn("public"), drawn("internal")))
				}
			}
			return all
		}
		before, now := draw("before "), draw("now ")

		answers := func(source *demo.Table, host string) string {
			for _, r := range source.Rows {
				if r.Host == host {
					return strings.Join(slices.Concat(r.Answers[0].Values, r.Answers[1].Values), " ")
				}
			}
			return ""
		}

		lines := now.ChangesSince(before)
		for _, host := range []string{"a", "b", "c"} {
			i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, host+" A: ") })
			changed := answers(before, host) != answers(now, host)
			hasLine := i >= 0
			if hasLine != changed {
				t.Fatalf("%s: %q, then %q, with the lines %q", host, answers(before, host), answers(now, host), lines)
			}
			if hasLine {
				lines = slices.Delete(lines, i, i+1)
			}
		}
		if len(lines) > 0 {
			t.Fatalf("lines without a change: %q", lines)
		}
	})
}

func TestRows(t *testing.T) {
	ref := claim.Ref{Kind: "ingress", Namespace: "default", Name: "a"}
	both := &claim.Claim{Ref: ref, Hosts: []string{"a.example.org"}, IngressClass: "nginx", Targets: []string{"10.0.0.1", "fd00::1"}}
	alias := &claim.Claim{
		Ref: ref, Hosts: []string{"a.example.org"}, Targets: []string{"lb.example.net"},
		Others: map[string][]string{"a.example.org": {"TXT v=spf1 -all"}},
	}
	wildcard := &claim.Claim{Ref: ref, Hosts: []string{"*.example.org"}, Targets: []string{"10.0.0.9"}}
	route := &claim.Claim{
		Ref: claim.Ref{Kind: "httproute", Namespace: "default", Name: "a"}, Hosts: []string{"a.example.org"}, Targets: []string{"10.0.0.2"},
		Gateways: []claim.Gateway{{Namespace: "network", Name: "external"}, {Namespace: "network", Name: "internal"}},
	}
	published := status.Name{View: "public", State: status.Published, Decision: "keep by rule 1"}

	for _, c := range []struct {
		label  string
		claims []*claim.Claim
		name   status.Name
		want   []string
	}{
		{
			label:  "IPv4 and IPv6",
			claims: []*claim.Claim{both, wildcard},
			name:   published,
			want: []string{
				"A ingress nginx 10.0.0.1: keep", "AAAA ingress nginx fd00::1: keep",
			},
		},
		{
			label:  "an alias and a TXT record",
			claims: []*claim.Claim{alias},
			name:   published,
			want: []string{
				"A ingress lb.example.net: keep", "TXT ingress v=spf1 -all: keep",
			},
		},
		{
			label:  "a route on two Gateways",
			claims: []*claim.Claim{route},
			name:   published,
			want:   []string{"A httproute network/external network/internal 10.0.0.2: keep"},
		},
		{
			label:  "no address yet",
			claims: []*claim.Claim{{Ref: ref, Hosts: []string{"a.example.org"}}},
			name:   status.Name{View: "public", State: status.Held},
			want: []string{
				"A ingress : held",
			},
		},
		{
			label:  "in another zone",
			claims: []*claim.Claim{both},
			name:   status.Name{View: "other"},
			want: []string{
				"A ingress nginx 10.0.0.1: in no zone", "AAAA ingress nginx fd00::1: in no zone",
			},
		},
		{
			label:  "an existing record that no object requests",
			claims: nil,
			name: status.Name{
				View: "public", State: status.Failed, Why: "too many", Records: []status.Record{{Type: "CNAME"}},
			},
			want: []string{"A  : kept"},
		},
		{label: "no object and no record", claims: nil, name: status.Name{View: "public", State: status.Unasked}, want: nil},
	} {
		all := &demo.Table{Views: []string{"public"}}
		all.Add("a.example.org", c.claims, []status.Name{c.name}, []string{"too many"})
		var got []string
		for _, r := range all.Rows {
			got = append(got, r.Type+" "+r.Objects+" "+strings.Join(r.Targets, " ")+": "+r.Answers[0].Rule)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", c.label, got, c.want)
		}
	}
}

// Existing files are the user's: they are not overwritten, and deleted ones are not written again.
func TestWriteKeepsExistingFiles(t *testing.T) {
	const all = "admin.yaml api.yaml blog.yaml gateways.yaml mqtt.yaml rules.yaml shop.yaml wiki.yaml"
	for _, c := range []struct {
		existing  string
		manifests bool
		fresh     bool
		want      string
	}{
		{existing: "", manifests: true, fresh: true, want: all},
		{existing: "", manifests: false, fresh: false, want: "rules.yaml"},
		{existing: "rules.yaml", manifests: true, fresh: false, want: all},
		{existing: "rules.yaml", manifests: false, fresh: false, want: "rules.yaml"},
		{existing: "rules.yaml shop.yaml", manifests: true, fresh: false, want: "rules.yaml shop.yaml"},
		{existing: "mine.yaml", manifests: true, fresh: false, want: "mine.yaml"},
	} {
		folder := filepath.Join(t.TempDir(), "new")
		for name := range strings.FieldsSeq(c.existing) {
			if err := errors.Join(os.MkdirAll(folder, 0o700), os.WriteFile(filepath.Join(folder, name), []byte("mine"), 0o600)); err != nil {
				t.Fatal(err)
			}
		}

		fresh, err := demo.Write(folder, c.manifests)
		if err != nil || fresh != c.fresh {
			t.Errorf("with the files %q: fresh %t, %v", c.existing, fresh, err)
		}

		files, err := os.ReadDir(folder)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, file := range files {
			got = append(got, file.Name())
			text, err := os.ReadFile(filepath.Join(folder, file.Name()))
			wantMine := slices.Contains(strings.Fields(c.existing), file.Name())
			isMine := string(text) == "mine"
			if err != nil || isMine != wantMine {
				t.Errorf("with the files %q: %s contains %q, %v", c.existing, file.Name(), text, err)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("with the files %q: %q, want %s", c.existing, got, c.want)
		}
	}
}

func TestCheckFindsWrongAnswers(t *testing.T) {
	leaked := row("admin.example.org", answer("keep by rule 1", "10.20.0.11"), answer("keep by rule 1", "10.20.0.11"))
	err := table(leaked).Check()
	for _, want := range []string{`admin.example.org A: the public DNS answers "10.20.0.11", want ""`, "shop.example.org is missing"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}
