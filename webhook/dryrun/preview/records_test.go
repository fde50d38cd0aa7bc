package preview_test

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/dryrun/placeholder"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/status"
)

// sets parses A records of one name, such as "blue 10.1.1.1 weight=1; green 10.1.1.2".
// Each has a set identifier, a value, and optional properties.
func sets(text string) (all []backend.RRset) {
	for set := range strings.SplitSeq(text, "; ") {
		words := strings.Split(set, " ")
		r := zone("www A " + words[1])[0]
		r.SetID, r.Attrs = words[0], map[string]string{}
		for _, property := range words[2:] {
			name, value, _ := strings.Cut(property, "=")
			r.Attrs[name] = value
		}
		all = append(all, r)
	}
	return all
}

func TestPropertiesAreComparedAndShown(t *testing.T) {
	placeholders := placeholder.New(nil, nil)
	unknown := placeholders.For(placeholder.Unknown{Description: "unknown", Assumed: netip.MustParseAddr("10.0.0.1")}).String()
	for _, c := range []struct{ before, after, format, want string }{
		{before: "a 10.1.1.1 weight=1", after: "a 10.1.1.1 weight=1", format: "text", want: "Nothing to do"},
		{before: "a 10.1.1.1 weight=1 x=y", after: "a 10.1.1.1 weight=0 x=y", format: "markdown", want: "| 10.1.1.1 (a), weight 1 → 0 |"},
		{before: "a 10.1.1.1 weight=1", after: "a 10.1.1.1 weight=0", format: "json", want: `"weight": "0"`},
		{before: "a 10.1.1.1 x=", after: "a 10.1.1.1 y=1\n2", format: "text", want: `x "" → not set, y not set → "1\n2"`},
		{before: "a 10.1.1.1 x=1", after: "a 10.1.1.2 x=2", format: "text", want: "10.1.1.1 (a, x=1) → 10.1.1.2 (a, x=2)"},
		{
			before: "a 10.1.1.1 x=1; b 10.1.1.2 x=1",
			after:  "a 10.1.1.1 x=1; b 10.1.1.2 x=2",
			format: "text",
			want:   "10.1.1.1 (a); 10.1.1.2 (b), x 1 → 2",
		},
		{
			before: "a 10.1.1.1 x=1; b 10.1.1.2 x=1",
			after:  "a 10.1.1.1 x=2; b 10.1.1.2 x=2",
			format: "text",
			want:   "10.1.1.1 (a), 10.1.1.2 (b), x 1 → 2",
		},
		// An address that the manifests lack may equal the existing value, so only the other differences are shown.
		{before: "a lb.test alias=true x=1", after: "a " + unknown + " x=1", format: "text", want: "Nothing to do"},
		{before: "a lb.test alias=true x=1", after: "a " + unknown + " x=2", format: "text", want: "A lb.test (a), x 1 → 2"},
		{before: "a 10.1.1.1", after: "b " + unknown, format: "text", want: "10.1.1.1 (a) → unknown (b)"},
	} {
		states := []status.Name{{Host: "www.example.org", State: status.Published}}
		names, _ := preview.Of(states, sets(c.before), sets(c.after), ownername.Format{}, nil)
		p := preview.Plan{Views: []preview.View{{Names: names}}, Placeholders: placeholders}
		const realZones = true
		p.IgnoreAssumedChanges(realZones)
		var out strings.Builder
		if err := p.Write(&out, c.format, withUnchanged); err != nil || !strings.Contains(out.String(), c.want) {
			t.Errorf("from %q to %q: got %s (%v), want %q", c.before, c.after, &out, err, c.want)
		}
	}
}

func TestAnotherObjectIsAChangeWithEveryAffix(t *testing.T) {
	const host = "*.apps.example.org"
	for _, affix := range []ownername.Affix{{Prefix: "_owner-%{record_type}.", Wildcard: "any"}, {Suffix: "-prod"}, {Prefix: "edns"}} {
		format := ownername.NewFormat(affix)
		zone := func(object string) []backend.RRset {
			value := "heritage=external-dns,external-dns/owner=me,external-dns/resource=" + object
			return []backend.RRset{
				{Key: backend.Key{Name: host, Type: "A"}, Values: []string{"203.0.113.1"}},
				{Key: backend.Key{Name: format.Name(host, "A"), Type: "TXT"}, Values: []string{value}},
			}
		}
		names, _ := preview.Of([]status.Name{{Host: host, State: status.Published}}, zone("ingress/a/old"), zone("ingress/a/new"), format, nil)
		if names[0].Action != preview.ChangeOwnership || names[0].OldObject != "ingress/a/old" {
			t.Errorf("%+v: got %+v", affix, names[0])
		}
	}
}
