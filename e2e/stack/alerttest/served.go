package alerttest

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Served waits until the program at url serves a series for each selector in a chart's alerts and dashboard whose metric name begins with
// the regular expression prefix. The series must also have the labels by which the query groups.
func Served(t *testing.T, chart, prefix, url string) {
	t.Helper()
	queries := panelQueries(t, chart)
	wanted := regexp.MustCompile("^(" + prefix + ")")
	for _, r := range rules(t, chart) {
		queries = append(queries, r.Expr)
	}
	var all []*parser.VectorSelector
	for _, query := range queries {
		all = append(all, selectors(t, query)...)
	}
	all = slices.DeleteFunc(all, func(s *parser.VectorSelector) bool { return !wanted.MatchString(s.Name) })
	if len(all) == 0 {
		t.Fatalf("chart %s reads no metric that begins with %s", chart, prefix)
	}

	must(t, stack.Eventually(t.Context(), stack.Patience, func(context.Context) error {
		scraped, err := stack.Scrape(t.Context(), url+"/metrics") // also after the timeout, so that the error names only missing series
		for _, s := range all {
			// A scrape has the buckets of a histogram under the histogram's name.
			series := scraped[strings.TrimSuffix(s.Name, "_bucket")].GetMetric()
			if !slices.ContainsFunc(series, func(m *dto.Metric) bool { return selects(s, m) }) {
				err = errors.Join(err, fmt.Errorf("the program does not serve %s", s))
			}
		}
		return err
	}))
}

// selectors returns the selectors of a query, with an additional matcher for each label by which their series are grouped.
func selectors(t *testing.T, query string) (out []*parser.VectorSelector) {
	t.Helper()
	expr, err := parser.NewParser(parser.Options{}).ParseExpr(query)
	must(t, err)
	parser.Inspect(expr, func(node parser.Node, parents []parser.Node) error {
		s, ok := node.(*parser.VectorSelector)
		if !ok {
			return nil
		}
		for _, parent := range parents {
			if aggregation, ok := parent.(*parser.AggregateExpr); ok {
				for _, name := range aggregation.Grouping {
					s.LabelMatchers = append(s.LabelMatchers, labels.MustNewMatcher(labels.MatchNotEqual, name, ""))
				}
			}
		}
		out = append(out, s)
		return nil
	})
	return out
}

// selects reports whether a series matches a selector. It ignores the labels that Prometheus adds.
func selects(s *parser.VectorSelector, series *dto.Metric) bool {
	addedByPrometheus := []string{"__name__", "le", "namespace", "job", "instance", "pod", "container", "service"}
	labelValues := map[string]string{}
	for _, l := range series.GetLabel() {
		labelValues[l.GetName()] = l.GetValue()
	}
	for _, matcher := range s.LabelMatchers {
		if slices.Contains(addedByPrometheus, matcher.Name) {
			continue
		}
		if !matcher.Matches(labelValues[matcher.Name]) {
			return false
		}
	}
	return true
}
