package corefile_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// plain has seven lines. When our block is added, its mark is in line 8, and its address in line 9.
const plain = `.:53 {
    errors
    kubernetes cluster.local in-addr.arpa ip6.arpa
    prometheus :9153
    forward . /etc/resolv.conf
    reload
}
`

// TestFaultsOfOwnBlocks checks the faults that Check finds in our own blocks and in forwarding rules.
func TestFaultsOfOwnBlocks(t *testing.T) {
	forwards := []corefile.Forward{forward("openmcp.test", "10.0.0.1")}
	site := newest(t)
	other := site
	other.Port = 8053
	bound := site
	bound.Bind = []string{"127.0.0.1"}
	ours := string(mustEdit(t, []byte(plain), forwards, site))

	for name, c := range map[string]struct {
		src      string
		forwards []corefile.Forward
		domain   string
		dns      []string

		// The expected fault. Its line is 0 if it is about a rule that is not in the file.
		reason corefile.Reason
		line   int
		text   string
	}{
		"missing": {
			src: plain, forwards: forwards,
			reason: corefile.Missing, text: `zone "openmcp.test" is in no block`,
		},
		"wrong port": {
			src: string(mustEdit(t, []byte(plain), forwards, other)), forwards: forwards,
			reason: corefile.Port, line: 9, text: "on port 8053, the default block on 53",
		},
		"wrong bind": {
			src: string(mustEdit(t, []byte(plain), forwards, bound)), forwards: forwards,
			reason: corefile.Bind, line: 9, text: "bound to [127.0.0.1], the default block to []",
		},
		"bind missing": {
			src: strings.Replace(ours, "errors", "bind 10.0.0.10\n    errors", 1), forwards: forwards,
			reason: corefile.Bind, line: 10, text: "bound to [], the default block to [10.0.0.10]",
		},
		"user's zone": {
			src: plain + "OpenMCP.test. {\n    whoami\n}\n", forwards: forwards,
			reason: corefile.UserZone, line: 8, text: "did not create",
		},
		"altered": {
			src: strings.Replace(ours, "cache 30", "cache 60", 1), forwards: forwards,
			reason: corefile.Altered, line: 9, text: "changed",
		},
		"twice": {
			src: ours + ours[len(plain):], forwards: forwards,
			reason: corefile.Duplicate, line: 24, text: "already served by the block at Corefile:9",
		},
		"cluster domain": {
			src: ours, forwards: []corefile.Forward{forward("svc.cluster.local", "10.0.0.1")},
			reason: corefile.ClusterDomain, text: "below the cluster's own domain",
		},
		"cluster domain itself": {
			src: ours, forwards: []corefile.Forward{forward("Cluster.Local.", "10.0.0.1")},
			reason: corefile.ClusterDomain, text: "is the cluster's own domain",
		},
		"above cluster domain": {
			src: ours, forwards: []corefile.Forward{forward("local", "10.0.0.1")},
			reason: corefile.ClusterDomain, text: "contains the cluster's own domain",
		},
		"named cluster domain": {
			src: ours, forwards: forwards, domain: "test",
			reason: corefile.ClusterDomain, line: 9, text: "below the cluster's own domain test",
		},
		"reverse of cluster DNS": {
			src: plain, forwards: []corefile.Forward{forward("96.10.in-addr.arpa", "10.0.0.1")}, dns: []string{"10.96.0.10"},
			reason: corefile.ClusterDomain, text: "reverse name",
		},
		"loop": {
			src: ours, forwards: forwards, dns: []string{"10.96.0.10", "10.0.0.1"},
			reason: corefile.Loop, line: 17, text: "this cluster's own DNS",
		},
		"loop in a rule": {
			src: plain, forwards: []corefile.Forward{forward("x.test", "127.0.0.1")},
			reason: corefile.Loop, text: "this CoreDNS itself",
		},
		"no name": {
			src: plain, forwards: []corefile.Forward{forward("a b", "10.0.0.1")},
			reason: corefile.Zone, text: "domain name",
		},
		"root": {
			src: plain, forwards: []corefile.Forward{forward(".", "10.0.0.1")},
			reason: corefile.Zone, text: "domain name",
		},
		"all reverse names": {
			src: plain, forwards: []corefile.Forward{forward("in-addr.arpa", "10.0.0.1")},
			reason: corefile.Zone, text: "reverse names",
		},
		"specified twice": {
			src: plain, forwards: []corefile.Forward{forwards[0], forward("OPENMCP.test", "10.0.0.2")},
			reason: corefile.Zone, text: "specified twice",
		},
		"no upstream": {
			src: plain, forwards: []corefile.Forward{forward("x.test")},
			reason: corefile.Upstream, text: "no upstream",
		},
		"no zone": {
			src: plain, forwards: []corefile.Forward{{Upstreams: upstreams("10.0.0.1")}},
			reason: corefile.Zone, text: "has no zone",
		},
		"any address": {
			src: plain, forwards: []corefile.Forward{forward("x.test", "0.0.0.0")},
			reason: corefile.Upstream, text: "0.0.0.0",
		},
		"address with interface": {
			src: plain, forwards: []corefile.Forward{forward("x.test", "fe80::1%eth0")},
			reason: corefile.Upstream, text: "interface",
		},
		"no default block": {
			src: "corp.example:53 {\n    whoami\n}\n", forwards: forwards,
			reason: corefile.NoDefault, text: "there is no default block",
		},
	} {
		t.Run(name, func(t *testing.T) {
			rules := corefile.Rules{Want: c.forwards, ClusterDomain: c.domain, Site: corefile.Site{Version: version(t, "1.15.0")}}
			for _, addr := range c.dns {
				rules.ClusterDNS = append(rules.ClusterDNS, netip.MustParseAddr(addr))
			}
			err := corefile.Check([]byte(c.src), corefile.Process{}, rules)
			wantOurs := c.forwards != nil
			found := slices.ContainsFunc(corefile.Faults(err), func(f *corefile.Fault) bool {
				return f.Reason == c.reason && f.Line == c.line && f.Ours == wantOurs && strings.Contains(f.Text, c.text)
			})
			if !found {
				t.Errorf("got %v, want %s in line %d with %q", err, c.reason, c.line, c.text)
			}
		})
	}
}

func TestEditErrors(t *testing.T) {
	forwards := []corefile.Forward{forward("openmcp.test", "10.0.0.1")}
	site := newest(t)
	ours := string(mustEdit(t, []byte(plain), forwards, site))
	altered := strings.Replace(ours, "cache 30", "cache 60", 1)
	for name, c := range map[string]struct {
		src      string
		forwards []corefile.Forward
		site     corefile.Site
		reason   corefile.Reason
		line     int
	}{
		"a zone of the user's": {
			src:      plain + "openmcp.test:53 {\n    forward . 10.9.9.9\n}\n",
			forwards: forwards,
			site:     site,
			reason:   corefile.UserZone,
			line:     8,
		},
		"a zone of the user's without port": {
			src:      "dns://OPENMCP.test. corp.example {\n    forward . 10.9.9.9\n}\n" + plain,
			forwards: forwards,
			site:     site,
			reason:   corefile.UserZone,
			line:     1,
		},
		"the cluster's domain": {
			src:      plain,
			forwards: []corefile.Forward{forward("cluster.local", "10.0.0.1")},
			site:     site,
			reason:   corefile.ClusterDomain,
			line:     1,
		},
		"below the cluster's domain": {
			src:      plain,
			forwards: []corefile.Forward{forward("x.cluster.local", "10.0.0.1")},
			site:     site,
			reason:   corefile.ClusterDomain,
			line:     1,
		},
		"above the cluster's domain": {
			src:      plain,
			forwards: []corefile.Forward{forward("local", "10.0.0.1")},
			site:     site,
			reason:   corefile.ClusterDomain,
			line:     1,
		},
		"a malformed file": {
			src:      plain + "corp.example {\n    whoami\n",
			forwards: forwards,
			site:     site,
			reason:   corefile.Syntax,
			line:     9,
		},
		"a malformed file, no rules": {
			src:    plain + "corp.example {\n    whoami\n",
			site:   site,
			reason: corefile.Syntax,
			line:   9,
		},
		"an altered block, no rules": {src: altered, site: site, reason: corefile.Altered, line: 9},
		"an altered block, another zone": {
			src:      altered,
			forwards: []corefile.Forward{forward("else.test", "10.0.0.1")},
			site:     site,
			reason:   corefile.Altered,
			line:     9,
		},
		"no port": {src: plain, forwards: forwards, site: corefile.Site{}, reason: corefile.Port},
		"an impossible bind": {
			src:      plain,
			forwards: forwards,
			site:     corefile.Site{Port: 53, Bind: []string{"a b"}},
			reason:   corefile.Bind,
		},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := corefile.Edit([]byte(c.src), c.forwards, c.site)
			faults := corefile.Faults(err)
			if out != nil || len(faults) == 0 {
				t.Fatalf("got %q and %v, want an error", out, err)
			}
			if faults[0].Reason != c.reason || faults[0].Line != c.line {
				t.Errorf("got %s in line %d (%v), want %s in line %d", faults[0].Reason, faults[0].Line, err, c.reason, c.line)
			}
		})
	}
}

// TestEditRepairsOurBlocks checks that changed blocks of ours are corrected, and removed if their zone is no longer
// specified.
func TestEditRepairsOurBlocks(t *testing.T) {
	forwards := []corefile.Forward{forward("openmcp.test", "10.0.0.1")}
	site := newest(t)
	correct := string(mustEdit(t, []byte(plain), forwards, site))
	for name, broken := range map[string]string{
		"changed":           strings.Replace(correct, "max_fails 2", "max_fails 5", 1),
		"something added":   strings.Replace(correct, "    errors\n    cache", "    errors\n    log\n    cache", 1),
		"another upstream":  strings.Replace(correct, "forward . 10.0.0.1", "forward . 10.0.0.9", 1),
		"obsolete zone":     string(mustEdit(t, []byte(correct), []corefile.Forward{forward("old.test", "10.0.0.1")}, site)),
		"no mark, changed":  withoutComments(strings.Replace(correct, "forward . 10.0.0.1", "forward . 10.0.0.9", 1)),
		"another version's": string(mustEdit(t, []byte(plain), forwards, corefile.Site{Port: 53, Prometheus: ":9153"})),
	} {
		t.Run(name, func(t *testing.T) {
			if broken == correct {
				t.Fatal("the file of the test is not broken")
			}
			if diff := cmp.Diff(correct, string(mustEdit(t, []byte(broken), forwards, site))); diff != "" {
				t.Error(diff)
			}
		})
	}

	indented := strings.ReplaceAll(strings.ReplaceAll(correct, "    ", "\t"), "forward . 10.0.0.1 {", "forward   .\t10.0.0.1 { # here")
	if got := string(mustEdit(t, []byte(indented), forwards, site)); got != indented {
		t.Errorf("a correct block was written again:\n%s", cmp.Diff(indented, got))
	}
}

func withoutComments(src string) string {
	var kept []string
	for line := range strings.SplitSeq(src, "\n") {
		if !strings.HasPrefix(line, "#") {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept, "\n")
}

// TestBlocksOfEarlierReleases checks that blocks of earlier releases are recognized with and without their mark, and
// are updated.
func TestBlocksOfEarlierReleases(t *testing.T) {
	forwards := []corefile.Forward{forward("openmcp.test", "10.0.0.1")}
	for _, release := range []string{"1.15.0", "1.11.1", "1.9.3", "1.8.6"} {
		site := corefile.Site{Port: 53, Version: version(t, release)}
		current := string(mustEdit(t, []byte(plain), forwards, site))
		_, ours, _ := strings.Cut(current[len(plain):], "\n") // without the mark
		earlier := plain + strings.Replace(ours, "success 9984 30 1\n        denial 9984 5 1\n", "denial 9984 5\n", 1)
		if strings.Contains(earlier, "success") {
			t.Fatalf("%s: not what an earlier release wrote:\n%s", release, earlier)
		}
		if got := string(mustEdit(t, []byte(earlier), forwards, site)); got != current {
			t.Errorf("%s: the earlier block became\n%s\nwant\n%s", release, got, current)
		}
	}
}

func ExampleEdit() {
	src := []byte(".:53 {\n    forward . /etc/resolv.conf\n}\n")
	want := []corefile.Forward{{Zones: []string{"openmcp.cluster"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort("10.1.2.3:53")}}}
	out, err := corefile.Edit(src, want, corefile.Site{Port: 53, Version: corefile.Version{Major: 1, Minor: 9, Patch: 3}})
	fmt.Println(string(out), err)
	// Output:
	// .:53 {
	//     forward . /etc/resolv.conf
	// }
	// # spokedns: kept by corednsconfig, changes here are undone (sha256:f9647a72f82488f1)
	// openmcp.cluster:53 {
	//     errors
	//     cache 30 {
	//         success 9984 30 1
	//         denial 9984 5 1
	//         serve_stale 10m immediate
	//     }
	//     forward . 10.1.2.3 {
	//         policy sequential
	//         max_fails 2
	//     }
	// }
	//  <nil>
}
