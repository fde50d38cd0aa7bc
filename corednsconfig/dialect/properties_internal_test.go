package dialect

import (
	"bytes"
	"encoding/json"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// drawForwards generates forwarding rules for zones that do not occur in the generated texts of users.
func drawForwards(t *rapid.T, label string) []corefile.Forward {
	var want []corefile.Forward
	zones := rapid.SliceOfNDistinct(
		rapid.SampledFrom([]string{"openmcp.cluster", "a.openmcp.cluster", "b.example", "z.example", "_x.y"}), 0, 4, rapid.ID[string],
	).Draw(t, label)
	for i, z := range zones {
		addr := netip.AddrFrom4([4]byte{10, 200, 0, byte(i%2 + 1)})
		port := rapid.SampledFrom([]uint16{53, 5353}).Draw(t, "port")
		want = append(want, corefile.Forward{Zones: []string{z}, Upstreams: []netip.AddrPort{netip.AddrPortFrom(addr, port)}})
	}
	settled, err := corefile.Settle(want)
	if err != nil {
		t.Fatal(err)
	}
	return settled
}

var space = rapid.StringOfN(rapid.SampledFrom([]rune(" \n\t")), 0, 3, -1)

// drawStubDomainsText generates a JSON object as users might format it, or no text.
func drawStubDomainsText(t *rapid.T) []byte {
	switch rapid.IntRange(0, 5).Draw(t, "kind") {
	case 0:
		return nil
	case 1:
		return []byte(space.Draw(t, "blank"))
	}
	gap := func() string { return space.Draw(t, "space") }
	var entries []string
	zones := rapid.SliceOfNDistinct(
		rapid.SampledFrom([]string{"corp.example", "Corp2.Example.", "c,d", "e}f", `g\"h`}), 0, 4, rapid.ID[string],
	).Draw(t, "zones")
	for _, z := range zones {
		entries = append(entries, gap()+`"`+z+`"`+gap()+":"+gap()+`["10.1.0.53",`+gap()+`"10.1.1.53"]`+gap())
	}
	body := strings.Join(entries, ",")
	if body == "" {
		body = gap()
	}
	return []byte(gap() + "{" + body + "}" + gap())
}

// TestStubDomainProperties checks that all specified entries exist, that a second call changes nothing, and that
// removing our entries restores the text.
func TestStubDomainProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		src := drawStubDomainsText(t)
		text, managed := src, managedStubs{}
		for range rapid.IntRange(1, 3).Draw(t, "rounds") {
			want := drawForwards(t, "want")
			next, nextManaged, _, err := mergeStubs(text, managed, want)
			if err != nil {
				t.Fatalf("%q: %v", text, err)
			}
			again, againManaged, _, err := mergeStubs(next, nextManaged, want)
			if err != nil || !bytes.Equal(again, next) || !reflect.DeepEqual(againManaged, nextManaged) {
				t.Fatalf("the second call changes the text: %q then %q, %v", next, again, err)
			}
			checkHasStubs(t, next, want)
			text, managed = next, nextManaged
		}

		back, _, _, err := mergeStubs(text, managed, nil)
		if err != nil || !reflect.DeepEqual(back, src) { // nil differs from empty
			t.Fatalf("%q became %q (%v)", src, back, err)
		}
	})
}

// checkHasStubs checks that the JSON text has each zone with its upstream.
func checkHasStubs(t *rapid.T, text []byte, want []corefile.Forward) {
	got := map[string][]string{}
	if len(bytes.TrimSpace(text)) > 0 {
		if err := json.Unmarshal(text, &got); err != nil {
			t.Fatalf("%q: %v", text, err)
		}
	}
	for _, f := range want {
		for _, z := range f.Zones {
			if !slices.Equal(got[z], []string{upstreamText(f.Upstreams[0])}) {
				t.Fatalf("%s: %v in %q", z, got[z], text)
			}
		}
	}
}

// TestStubDomainChangedByOthers checks that a changed entry is corrected while it is specified, and otherwise kept.
func TestStubDomainChangedByOthers(t *testing.T) {
	want := []corefile.Forward{{Zones: []string{"a.example"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("10.0.0.1:53")}}}
	text, managed, _, err := mergeStubs([]byte("{}"), managedStubs{}, want)
	if err != nil {
		t.Fatal(err)
	}
	changed := bytes.ReplaceAll(text, []byte("10.0.0.1"), []byte("10.6.6.6"))
	if next, _, _, err := mergeStubs(changed, managed, want); err != nil || !bytes.Equal(next, text) {
		t.Errorf("specified: got %q, %v", next, err)
	}
	next, _, warnings, err := mergeStubs(changed, managed, nil)
	if err != nil || !bytes.Equal(next, changed) || len(warnings) != 1 {
		t.Errorf("not specified: got %q, warnings %q, %v", next, warnings, err)
	}
	// Another tool has removed the annotation. The entry is as specified, so it is considered ours.
	if next, adopted, _, err := mergeStubs(text, managedStubs{}, want); err != nil || !bytes.Equal(next, text) || len(adopted.Zones) != 1 {
		t.Errorf("adopted: got %q, %v, %v", next, adopted, err)
	}
}

const stockCorefile = `.:53 {
    errors
    health {
        lameduck 5s
    }
    kubernetes   cluster.local  cluster.local in-addr.arpa ip6.arpa {
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
    }
    prometheus 0.0.0.0:9153
    forward . /etc/resolv.conf
    cache 30
    reload
}
`

// stockHelmTarget returns the target for a chart that has rendered stockCorefile.
func stockHelmTarget(t fataler) *helmTarget {
	f, err := corefile.Parse([]byte(stockCorefile), corefile.Process{})
	if err != nil {
		t.Fatalf("%v", err)
	}
	site, err := f.Site()
	if err != nil {
		t.Fatalf("%v", err)
	}
	d := &Dialect{
		Cluster: Server{Corefile: []byte(stockCorefile), Site: site, Source: Source{"kube-system", "rke2", "Corefile"}},
		facts:   plainFacts(),
	}
	return &helmTarget{dialect: d, namespace: "kube-system", name: "rke2-coredns"}
}

type fataler interface{ Fatalf(string, ...any) }

// drawHelmValuesText generates Helm values of the CoreDNS chart as users write them.
func drawHelmValuesText(t *rapid.T) string {
	const serverList = `
- zones: [{zone: mine.example}]
  port: 53
  plugins:
  - name: errors
`
	const indentedServerList = `
  # below

    - zones: [{zone: mine.example}]
      port: 53
      plugins:
      - name: errors
`
	parts := rapid.Permutation([]string{
		"# a comment\n",
		"autoscaler:\n  min: 2 # two\n",
		"text: |\n  servers:\n  - not one\n\n", // only looks like the list of servers
		"\n",
		"flow: {servers: [1, 2]}\n",
		"\"quoted\": 'x'\n",
		"servers:  # mine" + serverList,
	}).Draw(t, "order")
	parts = parts[:rapid.IntRange(0, len(parts)).Draw(t, "parts")]
	text := strings.Join(parts, "")
	if rapid.Bool().Draw(t, "indented") {
		text = strings.ReplaceAll(text, serverList, indentedServerList)
	}
	if rapid.Bool().Draw(t, "no line end") {
		text = strings.TrimSuffix(text, "\n")
	}
	return text
}

// TestValuesProperties checks that a second call changes nothing, and that removing our section restores the text.
func TestValuesProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		src := drawHelmValuesText(t)
		target := stockHelmTarget(t)
		text := src
		for range rapid.IntRange(1, 3).Draw(t, "rounds") {
			want := drawForwards(t, "want")
			next, _, err := target.values(text, want)
			if err != nil {
				t.Fatalf("%q: %v", text, err)
			}
			again, copied, err := target.values(next, want)
			if err != nil || again != next || copied {
				t.Fatalf("the second call changes the text (%v):\n%s\nthen\n%s", err, next, again)
			}
			text = next
		}
		back, _, err := target.values(text, nil)
		if err != nil || back != src {
			t.Fatalf("%q became %q (%v)", src, back, err)
		}
	})
}

// TestUsersChangeCopiedServers checks that the users' changes to the copied servers of the chart are kept.
// A list of servers in the values replaces the chart's list, so the first call copies the chart's default servers into it.
func TestUsersChangeCopiedServers(t *testing.T) {
	target := stockHelmTarget(t)
	want := []corefile.Forward{{Zones: []string{"a.example"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("10.0.0.1:53")}}}
	text, copied, err := target.values("", want)
	if err != nil || !copied {
		t.Fatalf("%v, copied %t", err, copied)
	}
	changed := strings.Replace(text, `. /etc/resolv.conf`, `. 10.3.3.3`, 1)
	want[0].Zones = []string{"b.example"}
	next, copied, err := target.values(changed, want)
	keepsChange := strings.Contains(next, "10.3.3.3") && !strings.Contains(next, "resolv.conf")
	hasNewZone := strings.Contains(next, "b.example")
	if err != nil || copied || !keepsChange || !hasNewZone {
		t.Errorf("%v, copied %t:\n%s", err, copied, next)
	}
}

// TestChartServersRoundTrip checks that a Corefile is not changed by the conversion to values and back, if values support
// it.
func TestChartServersRoundTrip(t *testing.T) {
	const useTCP = true
	for _, text := range []string{
		stockCorefile,
		". {\n errors\n}\n",
		"a.example:53 b.example:53 {\n    log\n    forward . 1.1.1.1 {\n        tls\n        policy random\n    }\n}\n",
		"tls://a.example:853 {\n    errors\n    rewrite name regex (.*)\\.a \"{1} x\"\n}\n",
		"a.example, b.example {\n  template IN A {\n    answer \"{{ .Name }} 60 IN A 1.2.3.4\"\n  }\n}\n",
		"(snip) {\n  errors\n}\nimport more/*.conf\na.example {\n  import snip\n}\n",
	} {
		servers, err := chartServers([]byte(text), useTCP)
		if strings.Contains(text, "snip") {
			continue // must not panic; snippets and imports may be rejected
		}
		if err != nil {
			t.Errorf("%s%v", text, err)
			continue
		}
		var words, rendered []string
		for i, b := range blocksOf([]byte(text)) {
			words = append(words, render(b.Inner, "")...)
			for _, p := range servers[i].Plugins {
				rendered = append(rendered, render(corefile.Lines([]byte(p.rendered())), "")...)
			}
		}
		losesDuplicateDomain := text == stockCorefile // its kubernetes plugin has cluster.local twice
		if !losesDuplicateDomain && !slices.Equal(words, rendered) {
			t.Errorf("%v became %v", words, rendered)
		}
	}

	const twoPorts = "a.example:53 b.example:54 {\n errors\n}\n" // a server in values has only one
	if _, err := chartServers([]byte(twoPorts), useTCP); err == nil {
		t.Errorf("%q: no error", twoPorts)
	}
}
