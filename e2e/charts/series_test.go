package charts_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"

	"github.com/spokedns/spokedns/e2e/stack"
)

// series maps metric names to their labels. Our metrics come from docs/metrics.md, which the programs' tests compare with their registries.
// Third-party metrics come from those projects.
type series map[string][]string

// knownSeries returns all series that alerts, dashboards and runbooks may use.
func knownSeries(t *testing.T) series {
	t.Helper()
	known := series{
		"ALERTS":                        {"alertname", "alertstate", "severity"}, // from Prometheus
		"up":                            nil,                                     // from Prometheus
		"process_resident_memory_bytes": nil,                                     // from client_golang
	}

	known.addOurs(t)
	known.addExternalDNS(t)
	known.addCoreDNS(t)
	known.addCertManager(t)
	known.addEtcd(t)

	const least = 100 // fewer means that a page is no longer parsed correctly
	if len(known) < least {
		t.Fatalf("only %d series are known", len(known))
	}
	return known
}

// addOurs reads the rows "| `name` | type | labels |" of docs/metrics.md.
func (s series) addOurs(t *testing.T) {
	t.Helper()
	pattern := regexp.MustCompile("(?m)^\\| `(spokedns_\\w+)` \\| \\w+ \\|([^|]*)\\|")
	for _, m := range pattern.FindAllStringSubmatch(readFile(t, stack.Root(), "docs", "metrics.md"), -1) {
		name, labelList := m[1], m[2]
		s[name] = append(s[name], words(labelList)...)
	}
}

// addExternalDNS reads the rows "| name | type | subsystem | labels |" of external-dns's manual.
func (s series) addExternalDNS(t *testing.T) {
	t.Helper()
	pattern := regexp.MustCompile(`(?m)^\| (\w+) +\| \w+ +\| (\w*) +\|([^|]*)\|`)
	externalDNSMetrics := readFile(t, moduleDir(t, alreadyDownloaded, "sigs.k8s.io/external-dns"), "docs", "monitoring", "metrics.md")
	for _, m := range pattern.FindAllStringSubmatch(externalDNSMetrics, -1) {
		name, subsystem, labelList := m[1], m[2], m[3]
		if subsystem != "" {
			name = subsystem + "_" + name
		}
		s["external_dns_"+name] = words(labelList)
	}
}

// addCoreDNS reads the items "`name{labels}`" of the plugins' manuals.
func (s series) addCoreDNS(t *testing.T) {
	t.Helper()
	pattern := regexp.MustCompile("`(coredns_\\w+)\\{([^}]*)\\}`")
	coredns := moduleDir(t, ".", "github.com/coredns/coredns")
	for _, plugin := range []string{"metrics", "cache", "reload"} {
		for _, m := range pattern.FindAllStringSubmatch(readFile(t, coredns, "plugin", plugin, "README.md"), -1) {
			name, labelList := m[1], m[2]
			s[name] = words(labelList)
		}
	}
}

// addCertManager reads the calls NewDesc("name", "help", []string{labels}) in cert-manager's source.
func (s series) addCertManager(t *testing.T) {
	t.Helper()
	pattern := regexp.MustCompile(`NewDesc\("(certmanager_\w+)", "[^"]*", \[\]string\{([^}]*)\}`)
	certManager := moduleDir(t, "tools/crds", "github.com/cert-manager/cert-manager")
	collector := readFile(t, certManager, "internal", "collectors", "certificate_collector.go")
	for _, m := range pattern.FindAllStringSubmatch(collector, -1) {
		name, labelList := m[1], m[2]
		s[name] = words(labelList)
	}
}

// addEtcd starts an etcd and scrapes its metrics.
func (s series) addEtcd(t *testing.T) {
	t.Helper()
	etcd, err := stack.ForTest(t).Etcd(t.Context(), stack.EtcdConfig{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	scraped, err := stack.Scrape(context.WithoutCancel(t.Context()), etcd.Endpoint+"/metrics")
	if err != nil {
		t.Fatal(err)
	}
	for name, family := range scraped {
		if strings.HasPrefix(name, "etcd_") {
			s[name] = nil
			for _, l := range family.GetMetric()[0].GetLabel() {
				s[name] = append(s[name], l.GetName())
			}
		}
	}
}

func readFile(t *testing.T, elements ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(elements...))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// words are the names in a list of labels.
func words(list string) []string { return regexp.MustCompile(`[a-z_]+`).FindAllString(list, -1) }

// alreadyDownloaded tells moduleDir that the tests import a module, so that it needs no download.
const alreadyDownloaded = ""

// moduleDir returns the source directory of a module that e2e or one of its tools requires. requiredIn is the directory of the go.mod,
// relative to e2e, or alreadyDownloaded.
func moduleDir(t *testing.T, requiredIn, path string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "mod", "download", "-json", path)
	if requiredIn == alreadyDownloaded {
		cmd = exec.CommandContext(t.Context(), "go", "list", "-m", "-json", path)
	}
	cmd.Dir = filepath.Join(stack.Root(), "e2e", requiredIn)
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("find %s: %v", path, err)
	}
	_, dir, _ := strings.Cut(string(out), `"Dir": "`)
	dir, _, _ = strings.Cut(dir, `"`)
	return dir
}

// labelsOf are the labels of a series, as a Prometheus that finds its targets by ServiceMonitors stores it.
func (s series) labelsOf(name string) ([]string, error) {
	targetLabels := []string{"namespace", "job", "instance", "pod", "container", "service", "endpoint"}
	if own, ok := s[name]; ok {
		return slices.Concat(own, targetLabels), nil
	}

	// The series of a histogram are known under its base name.
	if own, ok := s[strings.TrimSuffix(name, "_bucket")]; ok {
		return slices.Concat(own, []string{"le"}, targetLabels), nil
	}
	for _, suffix := range []string{"_sum", "_count"} {
		if own, ok := s[strings.TrimSuffix(name, suffix)]; ok {
			return slices.Concat(own, targetLabels), nil
		}
	}
	return nil, fmt.Errorf("nothing serves %s", name)
}

// check parses a PromQL expression, verifies that its series and labels exist, and returns the labels of the result.
func (s series) check(expr string) ([]string, error) {
	node, err := parser.NewParser(parser.Options{}).ParseExpr(expr)
	if err != nil {
		return nil, err
	}
	return s.resultLabels(node)
}

func (s series) resultLabels(node parser.Expr) ([]string, error) {
	switch n := node.(type) {
	case *parser.VectorSelector:
		return s.selectorLabels(n)
	case *parser.MatrixSelector:
		return s.resultLabels(n.VectorSelector)
	case *parser.SubqueryExpr:
		return s.resultLabels(n.Expr)
	case *parser.ParenExpr:
		return s.resultLabels(n.Expr)
	case *parser.UnaryExpr:
		return s.resultLabels(n.Expr)
	case *parser.Call:
		return s.callLabels(n)
	case *parser.AggregateExpr:
		return s.aggregateLabels(n)
	case *parser.BinaryExpr:
		return s.binaryLabels(n)
	}
	return nil, nil // a number or string literal
}

func (s series) selectorLabels(n *parser.VectorSelector) ([]string, error) {
	known, err := s.labelsOf(n.Name)
	if err != nil {
		return nil, err
	}
	for _, m := range n.LabelMatchers {
		if m.Name != model.MetricNameLabel && !slices.Contains(known, m.Name) {
			return nil, fmt.Errorf("%s has no label %s, only %q", n.Name, m.Name, known)
		}
		if m.Type == labels.MatchEqual && m.Value == "" {
			return nil, fmt.Errorf("%s: %s is asked to be empty", n.Name, m.Name)
		}
	}
	return known, nil
}

func (s series) callLabels(n *parser.Call) (out []string, err error) {
	for _, arg := range n.Args {
		argLabels, err := s.resultLabels(arg)
		if err != nil {
			return nil, err
		}
		out = append(out, argLabels...)
	}
	switch n.Func.Name {
	case "histogram_quantile":
		if !slices.Contains(out, "le") {
			return nil, fmt.Errorf("%s: the buckets' le is lost", n)
		}
		out = slices.DeleteFunc(out, func(l string) bool { return l == "le" })
	case "label_replace":
		if destination, ok := n.Args[1].(*parser.StringLiteral); ok && !slices.Contains(out, destination.Val) {
			out = append(out, destination.Val)
		}
	case "absent", "vector", "time":
		out = nil
	}
	return out, nil
}

func (s series) aggregateLabels(n *parser.AggregateExpr) ([]string, error) {
	available, err := s.resultLabels(n.Expr)
	if err != nil {
		return nil, err
	}
	for _, l := range n.Grouping {
		if !slices.Contains(available, l) {
			return nil, fmt.Errorf("%s: there is no label %s, only %q", n, l, available)
		}
	}
	if n.Op == parser.TOPK || n.Op == parser.BOTTOMK {
		return available, nil
	}
	if n.Without {
		return slices.DeleteFunc(slices.Clone(available), func(l string) bool { return slices.Contains(n.Grouping, l) }), nil
	}
	return n.Grouping, nil
}

func (s series) binaryLabels(n *parser.BinaryExpr) ([]string, error) {
	left, err := s.resultLabels(n.LHS)
	if err != nil {
		return nil, err
	}
	right, err := s.resultLabels(n.RHS)
	if err != nil {
		return nil, err
	}
	if n.LHS.Type() == parser.ValueTypeScalar {
		return right, nil
	}
	needsSameLabels := n.VectorMatching != nil && !n.Op.IsSetOperator()
	if needsSameLabels && !slices.Equal(left, right) {
		return nil, fmt.Errorf("%s: the sides have not the same labels, %q and %q", n, left, right)
	}
	return left, nil
}

func TestInvalidExpressionsAreDetected(t *testing.T) {
	s := series{"a_total": {"view"}, "b": {"view", "zone"}, "h": {"call"}}
	for expr, want := range map[string]string{
		`rate(a_total[5m]`:                  "unclosed",
		`rate(c_total[5m])`:                 "nothing serves c_total",
		`a_total{zone="x"}`:                 "a_total has no label zone",
		`sum by (zone) (a_total)`:           "there is no label zone",
		`sum by (zone) (max by (view) (b))`: "there is no label zone",
		`histogram_quantile(0.9, sum by (call) (rate(h_bucket[5m])))`: "le is lost",
		`sum by (view) (a_total) / sum by (zone) (b)`:                 "not the same labels",
		`b{view=""}`: "asked to be empty",
	} {
		if _, err := s.check(expr); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error about %q", expr, err, want)
		}
	}
	for expr, want := range map[string]string{
		`sum by (view) (rate(a_total[5m])) or vector(0)`:                  "view",
		`time() - max by (zone) (b)`:                                      "zone",
		`histogram_quantile(0.9, sum by (le, call) (rate(h_bucket[5m])))`: "call",
		`label_replace(max by (view) (b), "site", "$1", "view", "(.*)")`:  "view site",
		`label_replace(max by (view) (b), "view", "none", "", "")`:        "view",
		`max without (view) (max by (view, zone) (b))`:                    "zone",
		`topk(3, max by (view) (b))`:                                      "view",
		`absent(b)`:                                                       "",
	} {
		if got, err := s.check(expr); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: labels %q, %v, want %s", expr, got, err, want)
		}
	}
}
