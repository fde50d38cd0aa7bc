package gauge_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/gauge"
)

func TestSeriesRemainUntilTheOthersAreDeleted(t *testing.T) {
	vec := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "records", Help: "Records."}, []string{"zone", "view"})
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(vec)
	expect := func(when string, want map[string]float64) {
		t.Helper()
		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]float64{}
		for _, family := range families {
			for _, series := range family.GetMetric() {
				view, zone := series.GetLabel()[0], series.GetLabel()[1] // a registry sorts labels by name
				got[view.GetValue()+"/"+zone.GetValue()] = series.GetGauge().GetValue()
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: want -, got +:\n%s", when, diff)
		}
	}
	vec.WithLabelValues("example.org", "public").Set(1)
	vec.WithLabelValues("example.net", "public").Set(2)
	vec.WithLabelValues("example.org", "").Set(3)

	update := gauge.NewUpdate(vec)
	expect("at the start", map[string]float64{"public/example.org": 1, "public/example.net": 2, "/example.org": 3})

	update.Set(4, "example.org", "public")
	update.Set(0, "example.org", "internal")
	expect("after Set", map[string]float64{"public/example.org": 4, "public/example.net": 2, "/example.org": 3, "internal/example.org": 0})

	update.DeleteOthers()
	expect("after DeleteOthers", map[string]float64{"public/example.org": 4, "internal/example.org": 0})

	gauge.NewUpdate(vec).DeleteOthers()
	expect("after an update without series", map[string]float64{})
}
