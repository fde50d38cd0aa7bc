package cli

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	diff "github.com/google/go-cmp/cmp"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/clouddns"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
	"github.com/spokedns/spokedns/webhook/backend/gandi"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/webhook/backend/route53"
	"github.com/spokedns/spokedns/webhook/backend/zonefile"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

const featureTable = "../../../docs/backends.md"

// The feature table in the docs must match the limits that the backends declare.
func TestReferenceOfBackends(t *testing.T) {
	old, err := os.ReadFile(featureTable)
	if err != nil {
		t.Fatal(err)
	}
	text := replaceGenerated(t, string(old), "features", features(allLimits(t))+"\n")
	if *update {
		if err := os.WriteFile(featureTable, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	if d := diff.Diff(string(old), text); d != "" {
		t.Errorf("%s is outdated; run go generate ./webhook/command/cli (-written +generated):\n%s", featureTable, d)
	}
}

// For each record type of external-dns, a backend either supports it or gives a reason.
func TestBackendsDeclareEveryRecordType(t *testing.T) {
	recordTypes := append(slices.Clone(endpoint.KnownRecordTypes), "TLSA") // this type is newer than the library
	for _, l := range allLimits(t) {
		for _, typ := range recordTypes {
			if !slices.Contains(l.Types, typ) && l.Missing[typ] == "" {
				t.Errorf("%s does not say whether it stores %s", l.kind, typ)
			}
		}
	}
}

// minimalSettings returns the required settings for each kind of backend.
func minimalSettings() map[string]config.Settings {
	return map[string]config.Settings{
		"azuredns": &azuredns.Config{Subscriptions: []string{"00000000-0000-0000-0000-000000000000"}},
		"clouddns": &clouddns.Config{Projects: []string{"platform-prod"}},
		"route53":  &route53.Config{},
		"chain":    &chain.Config{URL: "http://127.0.0.1:8888"},
		"etcd":     &etcd.Config{Endpoints: []string{"http://127.0.0.1:2379"}},
		"file":     &zonefile.Config{Directory: "/zones"},
		"gandi":    &gandi.Config{PersonalAccessToken: "x"},
		"memory":   &backendkind.Memory{},
		"rfc2136":  &rfc2136.Config{Servers: []string{"192.0.2.53:53"}},
	}
}

// backendLimits is a kind of backend with its declared limits.
type backendLimits struct {
	kind string
	backend.Limits
}

func allLimits(t *testing.T) []backendLimits {
	t.Helper()
	var all []backendLimits
	for _, kind := range slices.Sorted(maps.Keys(backendkind.All())) {
		settings := minimalSettings()[kind]
		if settings == nil {
			t.Fatalf("minimalSettings lacks %s", kind)
		}
		v := config.View{View: policy.View{Name: "v", Zones: []string{"example.org"}}, Backend: config.Section{Kind: kind, Settings: settings}}
		b, err := new(backendkind.Opener).Open(v, nil, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, backendLimits{kind, b.Limits()})
		if c, ok := b.(backend.Closer); ok {
			if err := c.Close(); err != nil {
				t.Error(err)
			}
		}
	}
	return all
}

// features returns the feature table, with a column for each backend.
func features(all []backendLimits) string {
	var b strings.Builder
	line := func(what string, cell func(l backendLimits) string) {
		b.WriteString("| " + what + " |")
		for _, l := range all {
			b.WriteString(" " + cell(l) + " |")
		}
		b.WriteByte('\n')
	}
	b.WriteByte('\n')
	line("", func(l backendLimits) string {
		switch l.kind {
		case "memory":
			return l.kind
		case "chain":
			return "[chain](backends/services.md)"
		case "file": // the chart turns its backend coredns into this one
			return "[file](backends/file.md), [coredns](backends/coredns.md)"
		}
		return "[" + l.kind + "](backends/" + l.kind + ".md)"
	})
	line("---", func(backendLimits) string { return "---" })
	for _, types := range typesWithSameBackends(all) {
		line(strings.Join(types, ", "), func(l backendLimits) string { return mark(slices.Contains(l.Types, types[0])) })
	}
	line("at the apex", apex)
	line("wildcards", func(l backendLimits) string { return mark(l.Wildcard) })
	line("set identifiers", func(l backendLimits) string { return mark(l.SetIDs) })
	line("properties", func(l backendLimits) string { return properties(l.Attrs) })
	line("names that clusters share", func(l backendLimits) string { return mark(l.Unshared == "") })
	line("TTL", func(l backendLimits) string {
		return fmt.Sprintf("%d–%d s", max(l.MinTTL, time.Second)/time.Second, cmp.Or(l.MaxTTL, backend.MaxTTL)/time.Second)
	})
	line("TTL if none is specified", func(l backendLimits) string {
		if l.DefaultTTL == 0 {
			return "the service's"
		}
		return fmt.Sprintf("%d s", l.DefaultTTL/time.Second)
	})
	line("values in one RRset", func(l backendLimits) string { return atMost(l.MaxValues) })
	const defaultMaxText = 65000
	line("bytes in one text", func(l backendLimits) string { return atMost(cmp.Or(l.MaxText, defaultMaxText)) })
	line("changes in one step", func(l backendLimits) string { return atomicity(l.Limits) })
	return b.String()
}

// typesWithSameBackends groups the record types that the same backends support.
func typesWithSameBackends(all []backendLimits) [][]string {
	var groups [][]string
	for _, typ := range typesOf(all) {
		hasSameBackends := func(group []string) bool {
			return slices.Equal(backendsSupporting(all, group[0]), backendsSupporting(all, typ))
		}
		if i := slices.IndexFunc(groups, hasSameBackends); i >= 0 {
			groups[i] = append(groups[i], typ)
		} else {
			groups = append(groups, []string{typ})
		}
	}
	return groups
}

// backendsSupporting returns the backends that support a record type.
func backendsSupporting(all []backendLimits, typ string) []string {
	var kinds []string
	for _, l := range all {
		if slices.Contains(l.Types, typ) {
			kinds = append(kinds, l.kind)
		}
	}
	return kinds
}

// typesOf returns the record types that at least one backend supports.
func typesOf(all []backendLimits) []string {
	var types []string
	for _, l := range all {
		types = append(types, l.Types...)
	}
	slices.Sort(types)
	return slices.Compact(types)
}

func mark(ok bool) string {
	if ok {
		return "yes"
	}
	return "–"
}

func apex(l backendLimits) string {
	switch {
	case l.kind == "chain": // its limits depend on the provider
		return "all but NS; CNAME only with Cloudflare and PowerDNS"
	case l.ApexTypes != nil:
		return strings.Join(l.ApexTypes, " ")
	}
	return "all but CNAME and NS"
}

func properties(attrs []string) string {
	switch {
	case slices.Contains(attrs, backend.AnyAttr):
		return "all"
	case len(attrs) == 0:
		return mark(false)
	}
	return fmt.Sprintf("%d, see its page", len(attrs))
}

func atMost(n int) string {
	if n == 0 {
		return "no limit"
	}
	return fmt.Sprint(n)
}

func atomicity(l backend.Limits) string {
	what := map[backend.Atomicity]string{
		backend.AtomicRRset: "one RRset", backend.AtomicUnit: "a name with its ownership", backend.AtomicBatch: "a whole batch",
	}[l.Atomic]
	if l.MaxBatch > 0 {
		what += fmt.Sprintf(", at most %d", l.MaxBatch)
	}
	return what
}

// Each view has a memory of its own, so two of them may have the same zone.
func TestViewsInMemoryAreIndependent(t *testing.T) {
	const two = "views:\n- {name: a, zones: [example.org], backend: {memory: {}}, rules: [{action: keep}]}\n" +
		"- {name: b, zones: [example.org], backend: {memory: {}}, rules: [{action: keep}]}\n"
	if _, err := config.Decode("two.yaml", []byte(two), backendkind.All()); err != nil {
		t.Error(err)
	}
}
