package config_test

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/secret"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

func TestPrintedConfigurationIsEquivalent(t *testing.T) {
	f, err := decode(completeFile)
	if err != nil {
		t.Fatal(err)
	}
	again := reread(t, f)
	if diff := cmp.Diff(f, again); diff != "" {
		t.Errorf("(-given +printed and read):\n%s", diff)
	}
}

func TestPrintedConfigurationHasNoSecrets(t *testing.T) {
	f, err := decode(inBackend("{shelf: {servers: [s], password: hush-hush, tls: {secretKey: mum-is-the-word}}}"))
	if err != nil {
		t.Fatal(err)
	}
	text, err := f.YAML()
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(text, "hush") || strings.Contains(text, "mum") {
		t.Errorf("a secret is shown:\n%s", text)
	}
	if n := strings.Count(text, secret.Hidden); n != 2 {
		t.Errorf("%d secrets marked as redacted, want 2:\n%s", n, text)
	}
}

func TestAnyConfigurationSurvivesPrinting(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := anyFile(t)
		if err := f.Validate(); err != nil {
			t.Fatalf("the generator made an invalid configuration: %v", err)
		}
		if diff := cmp.Diff(f, reread(t, f)); diff != "" {
			t.Errorf("(-given +printed and read):\n%s", diff)
		}
	})
}

// failer is a *testing.T or a *rapid.T.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

// reread prints a configuration, and decodes the result.
func reread(t failer, f *config.File) *config.File {
	t.Helper()
	text, err := f.YAML()
	if err != nil {
		t.Fatalf("print: %v", err)
	}
	again, err := decode(text)
	if err != nil {
		t.Fatalf("read: %v\nof:\n%s", err, text)
	}
	return again
}

// word generates texts that could have another meaning in YAML.
func word(t *rapid.T, label string) string {
	return rapid.OneOf(
		rapid.StringMatching(`[a-z0-9][a-z0-9-]{0,9}`),
		rapid.SampledFrom([]string{"null", "true", "no", "1", "0x1", "1e3", "-", "a:b", "#a", "&a", "!a", "ünï", "a#b", "2026-01-01", "~"}),
	).Draw(t, label)
}

func anyOptionalBool(t *rapid.T, label string) *bool {
	const allowNil = false
	unset := rapid.Just[*bool](nil)
	set := rapid.Ptr(rapid.Bool(), allowNil)
	return rapid.OneOf(unset, set).Draw(t, label)
}

func anySeconds(t *rapid.T, label string) time.Duration {
	return time.Duration(rapid.IntRange(1, math.MaxInt32).Draw(t, label)) * time.Second
}

func anyWords(t *rapid.T, label string) []string {
	var out []string
	for i := range rapid.IntRange(0, 3).Draw(t, label) {
		out = append(out, word(t, fmt.Sprint(label, i)))
	}
	return out
}

func anyWordMap(t *rapid.T, label string) map[string]string {
	var out map[string]string
	for i := range rapid.IntRange(0, 2).Draw(t, label) {
		if out == nil {
			out = map[string]string{}
		}
		out[word(t, fmt.Sprint("key", label, i))] = word(t, fmt.Sprint(label, i))
	}
	return out
}

func anyFile(t *rapid.T) *config.File {
	f := &config.File{Options: config.Defaults(), Targets: tree.Targets{"hub": {Static: []string{"203.0.113.10", "2001:db8::1"}}}}
	for i := range rapid.IntRange(1, 3).Draw(t, "views") {
		f.Views = append(f.Views, anyView(t, i))
	}

	f.Overrides = policy.Overrides{
		Target: anyOptionalBool(t, "target"), View: anyOptionalBool(t, "view"), TTL: anyOptionalBool(t, "ttl override"),
	}
	f.DryRun = rapid.Bool().Draw(t, "dry run")
	f.Kubernetes.Enabled = rapid.Bool().Draw(t, "kubernetes")
	f.Kubernetes.Context = word(t, "context")
	f.Kubernetes.Kinds = rapid.SliceOfN(rapid.SampledFrom(append(claim.Kinds(), "all")), 0, 3).Draw(t, "kinds")
	f.Rails.MaxDeleteShare = rapid.Float64Range(0.001, 1).Draw(t, "share")
	f.Rails.MaxDeleteMin = rapid.IntRange(1, 1<<40).Draw(t, "min")
	f.Failover = rapid.Bool().Draw(t, "failover")
	f.ExternalDNS.TXTOwnerID = word(t, "owner")
	f.Log.Level = rapid.SampledFrom([]string{"debug", "info", "warn", "error"}).Draw(t, "level")
	return f
}

// anyView generates the view at index i, which has a name and a zone of its own.
func anyView(t *rapid.T, i int) config.View {
	v := config.View{
		View: policy.View{Name: fmt.Sprintf("view-%d", i), Zones: []string{fmt.Sprintf("z%d.example.org", i)}, TTL: anySeconds(t, "ttl")},
	}
	v.Backend = config.Section{Kind: "shelf", Settings: &shelf{
		Servers: append(anyWords(t, "servers"), "s"), Timeout: anySeconds(t, "timeout"), Retries: rapid.Int().Draw(t, "retries"),
	}}
	for j := range rapid.IntRange(0, 3).Draw(t, "rules") {
		v.Rules = append(v.Rules, anyRule(t, j))
	}
	return v
}

func anyRule(t *rapid.T, index int) policy.Rule {
	// Without a kind, the rule would match everything, and later rules would be invalid.
	r := policy.Rule{Name: word(t, "rule"), Action: policy.Keep, Match: policy.Match{
		Kinds: []string{fmt.Sprintf("kind%d", index)}, Namespaces: anyWords(t, "namespaces"), IngressClasses: anyWords(t, "classes"),
		Labels: anyWordMap(t, "labels"), Annotations: anyWordMap(t, "annotations"), TargetCIDRs: []string{"10.0.0.0/8", "fd00::/8"},
	}}
	if rapid.Bool().Draw(t, "rewrite") {
		r.Action = policy.Rewrite
		r.Target = "hub"
		r.TTL = anySeconds(t, "rule ttl")
	}
	return r
}

// FuzzDecode checks that a file is either rejected with an explanation, or printed in a form that stays the same when it is read again.
func FuzzDecode(f *testing.F) {
	for _, seed := range []string{
		"", "a", completeFile, good, inRule("{action: keep}"), inBackend("{shelf: {servers: [s], password: p}}"),
		"views: &a\n- *a\n", "x: &a {<<: *a}\n", "? {a: b}\n: c\n", "views: !!str [a]\n", "- - -\n", "views:\n\t", "%YAML 1.2\n---\na: b\n",
		"log: {level: \"\\x00\"}", "targets: {? [a] : {static: []}}", "kubernetes: {<<: [{enabled: false}]}",
	} {
		f.Add([]byte(seed))
	}

	f.Fuzz(func(t *testing.T, src []byte) {
		got, err := config.Decode("config.yaml", src, kinds)
		if err != nil {
			if got != nil || config.Explain(err) == "" {
				t.Errorf("refused with %v and %v", got, err)
			}
			return
		}
		first, err := got.YAML()
		if err != nil {
			t.Fatal(err)
		}
		again, err := config.Decode("config.yaml", []byte(first), kinds)
		if err != nil {
			t.Fatalf("the printed form of a valid configuration is invalid: %v\n%s", err, first)
		}
		second, err := again.YAML()
		if err != nil || first != second {
			t.Errorf("printed:\n%s\nread and printed (%v):\n%s", first, err, second)
		}
	})
}
