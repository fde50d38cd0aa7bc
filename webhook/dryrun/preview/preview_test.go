package preview_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/status"
)

// zone parses RRsets such as "www A 192.0.2.1".
func zone(texts ...string) (rrsets []backend.RRset) {
	for _, text := range texts {
		parts := strings.SplitN(text, " ", 3)
		rrsets = append(rrsets, backend.RRset{
			Key: backend.Key{Name: parts[0] + ".example.org", Type: parts[1]}, TTL: time.Minute, Values: strings.Split(parts[2], "|"),
		})
	}
	return rrsets
}

// withUnchanged is the value of --all in these tests.
const withUnchanged = false

const ownedBy = "heritage=external-dns,external-dns/owner="

func TestActions(t *testing.T) {
	for _, c := range []struct {
		name          string
		state         status.State
		before, after []backend.RRset
		want          preview.Action // "": the name is counted in others
	}{
		{name: "created", state: status.Published, after: zone("www A 192.0.2.1"), want: preview.Create},
		{name: "deleted", state: status.Unasked, before: zone("www A 192.0.2.1"), want: preview.Delete},
		{
			name:   "deleted, but the object's host names are unknown",
			state:  status.Unasked,
			before: zone("www A 192.0.2.1", "a-www TXT "+ownedBy+"old,external-dns/resource=ingress/shop/www"),
			want:   preview.Hold,
		},
		{
			name:   "another address",
			state:  status.Published,
			before: zone("www A 192.0.2.1"),
			after:  zone("www A 192.0.2.2"),
			want:   preview.Change,
		},
		{
			name:   "one more address",
			state:  status.Published,
			before: zone("www A 192.0.2.1"),
			after:  zone("www A 192.0.2.1", "www AAAA 2001:db8::1"),
			want:   preview.Change,
		},
		{
			name:   "an alias instead of an address",
			state:  status.Published,
			before: zone("www A 192.0.2.1"),
			after:  zone("www CNAME lb.example.net"),
			want:   preview.Change,
		},
		{
			name:   "another ownership record",
			state:  status.Published,
			before: zone("www A 192.0.2.1", "a-www TXT "+ownedBy+"old"),
			after:  zone("www A 192.0.2.1", "a-www TXT "+ownedBy+"new"),
			want:   preview.ChangeOwnership,
		},
		{name: "unchanged", state: status.Published, before: zone("www A 192.0.2.1"), after: zone("www A 192.0.2.1"), want: preview.Keep},
		{name: "held", state: status.Held, before: zone("www A 192.0.2.1"), after: zone("www A 192.0.2.1"), want: preview.Hold},
		{name: "refused", state: status.Refused, want: preview.Refuse},
		{
			name:   "not owned by external-dns",
			state:  status.LeftAlone,
			before: zone("www A 192.0.2.1"),
			after:  zone("www A 192.0.2.1"),
			want:   preview.LeaveUnowned,
		},
		{name: "failed", state: status.Failed, want: preview.Fail},
		{name: "dropped", state: status.Dropped, want: preview.Drop},
		{name: "no address yet", state: status.Unasked, want: preview.Wait},
		{
			name:   "not requested by any object",
			state:  status.Foreign,
			before: zone("www A 192.0.2.1"),
			after:  zone("www A 192.0.2.1"),
			want:   "",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			withUnknownHosts := []string{"ingress/shop/www"}
			states := []status.Name{{Host: "www.example.org", State: c.state}}
			names, others := preview.Of(states, c.before, c.after, ownername.Format{}, withUnknownHosts)
			if c.want == "" {
				if len(names) != 0 || others != 1 {
					t.Errorf("got %+v and %d others, want only one other name", names, others)
				}
				return
			}
			if len(names) != 1 || names[0].Action != c.want {
				t.Errorf("got %+v, want the action %s", names, c.want)
			}
		})
	}
}

func TestMarkdownIsEscaped(t *testing.T) {
	p := preview.Plan{Views: []preview.View{{Name: "public", Zones: []string{"example.org"}, Names: []preview.Name{{
		Host: "_x.example.org", Action: preview.Create, Decision: "keep",
		After: []status.Record{{Type: "TXT", Values: []string{"a|b <script> [c](d) `e`"}}},
	}}}}}
	var out bytes.Buffer
	if err := p.Write(&out, "markdown", withUnchanged); err != nil {
		t.Fatal(err)
	}
	const want = "**DNS:** 1 to create.\n\npublic (example.org)\n\n| | name | publishes | why |\n|---|---|---|---|\n" +
		"| create | \\_x.example.org | TXT a\\|b &lt;script> \\[c](d) \\`e\\` | keep |\n"
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Errorf("markdown (-want +got):\n%s", diff)
	}
}

func TestLongCommentFitsAndKeepsFailures(t *testing.T) {
	p := preview.Plan{Views: []preview.View{
		{Name: "public", Public: true},
		{Name: "last", Names: []preview.Name{{Host: "refused.example.org", Action: preview.Refuse, Why: "ask @team about #1"}}},
	}}
	const created, maxCommentSize = 5000, 65_000
	for i := range created {
		p.Views[0].Names = append(p.Views[0].Names, preview.Name{Host: fmt.Sprintf("n%d.example.org", i), Action: preview.Create})
		long := strings.Repeat("&ü", 1000)
		p.Errors = append(p.Errors, long)
		p.Warnings = append(p.Warnings, long)
		p.Notes = append(p.Notes, long)
	}

	var out strings.Builder
	if err := p.Write(&out, "markdown", withUnchanged); err != nil {
		t.Fatal(err)
	}
	text := out.String()
	omittedCount := fmt.Sprintf(": %d × create.", created-strings.Count(text, "| create"))
	if len(text) > maxCommentSize || !utf8.ValidString(text) {
		t.Errorf("got %d bytes, want valid text that fits", len(text))
	}
	if !strings.Contains(text, "refused.example.org") || !strings.Contains(text, omittedCount) {
		t.Errorf("the comment lacks the refused name or %q", omittedCount)
	}
	if strings.Contains(text, "@team") || strings.Contains(text, "#1") {
		t.Error("the comment notifies a team, or refers to an issue")
	}
}
