package rollout_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/rollout"
)

func TestAReportIsAboutTheZonesOfItsReader(t *testing.T) {
	for name, c := range map[string]struct {
		failing []string
		want    bool
	}{
		"another zone fails":     {[]string{"partner.example."}, true},
		"one of its zones fails": {[]string{"partner.example.", "lab.example."}, false},
		"the cause is no zone":   {nil, false},
	} {
		r := rollout.Report{FailingZones: c.failing, Conditions: []metav1.Condition{{Type: rollout.Resolving, Status: metav1.ConditionFalse}}}
		if got := r.About([]string{"fleet.example", "lab.example"}).Is(rollout.Resolving); got != c.want || r.Is(rollout.Resolving) {
			t.Errorf("%s: Resolving is %t, want %t; the original has %v", name, got, c.want, r.Conditions)
		}
	}
}
