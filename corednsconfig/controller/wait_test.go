package controller_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// helm --wait uses kstatus.
func TestKstatusIsCurrentOnlyWhenAllUsableClustersAreDone(t *testing.T) {
	plan := func(f *v1alpha1.DNSForwarding) { f.Spec.Mode = v1alpha1.Plan }
	for name, c := range map[string]struct {
		clusters []string
		behavior string // of the first cluster
		failed   bool   // the clusters cannot be listed
		spec     func(*v1alpha1.DNSForwarding)
		want     status.Status
	}{
		"applied":                       {clusters: numbered(2), want: status.CurrentStatus},
		"planned":                       {clusters: numbered(2), spec: plan, want: status.CurrentStatus},
		"applied without clusters":      {want: status.CurrentStatus},
		"planned without clusters":      {spec: plan, want: status.CurrentStatus},
		"clusters cannot be listed":     {failed: true, spec: plan, want: status.InProgressStatus},
		"applied except in one cluster": {clusters: numbered(2), behavior: "hang", want: status.CurrentStatus},
		"planned except in one cluster": {clusters: numbered(2), behavior: "refuse", spec: plan, want: status.CurrentStatus},
		"refused in the only cluster":   {clusters: numbered(1), behavior: "refuse", spec: plan, want: status.InProgressStatus},
		"the central DNS is not there":  {clusters: numbered(2), behavior: "unresolved", want: status.InProgressStatus},
		"halted after a rollback":       {clusters: numbered(2), behavior: "rollback", want: status.FailedStatus},
		"invalid selector": {clusters: numbered(2), want: status.FailedStatus, spec: func(f *v1alpha1.DNSForwarding) {
			f.Spec.ClusterSelector = &v1alpha1.ClusterSelector{LabelSelector: metav1.LabelSelector{
				MatchExpressions: []metav1.LabelSelectorRequirement{{Key: "name", Operator: metav1.LabelSelectorOpIn}},
			}}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t, c.clusters...)
				if c.behavior != "" {
					w.clusters[c.clusters[0]].behavior = c.behavior
				}
				if c.failed {
					w.failed[v1alpha1.Kubeconfig] = errors.New("no leader")
				}
				f := forwarding("landscape", zone)
				if c.spec != nil {
					c.spec(f)
				}
				w.start(f)
				time.Sleep(20 * time.Minute)
				if got := w.kstatus("landscape"); got.Status != c.want {
					t.Errorf("%s: %s, want %s", got.Status, got.Message, c.want)
				}
			})
		})
	}
}

func TestKstatusIsNotCurrentForAnOutdatedStatus(t *testing.T) {
	for _, mode := range []v1alpha1.Mode{v1alpha1.Plan, v1alpha1.Apply} {
		synctest.Test(t, func(t *testing.T) {
			w := newFixture(t, numbered(2)...)
			f := forwarding("landscape", zone)
			f.Spec.Mode = mode
			w.start(f)
			time.Sleep(20 * time.Minute)
			w.change("landscape", func(f *v1alpha1.DNSForwarding) { f.Spec.Rules[0].Upstreams[0] = "10.9.9.9" })
			for w.kstatus("landscape").Status != status.CurrentStatus {
				time.Sleep(time.Second)
			}
			got := w.contents()
			want := "c000=openmcp.cluster>10.9.9.9 c001=openmcp.cluster>10.9.9.9"
			if mode == v1alpha1.Plan {
				got = w.get("landscape").Status.Clusters[1].Diff
				want = "-\n+openmcp.cluster>10.9.9.9\n"
			}
			if got != want {
				t.Errorf("%s is reported as current with %q, want %q", mode, got, want)
			}
		})
	}
}

// kstatus returns the status that kstatus computes for a DNSForwarding.
func (w *fixture) kstatus(name string) *status.Result {
	w.t.Helper()
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(w.get(name))
	if err != nil {
		w.t.Fatal(err)
	}
	u := &unstructured.Unstructured{Object: fields}
	u.SetGroupVersionKind(v1alpha1.GroupVersion().WithKind("DNSForwarding"))
	r, err := status.Compute(u)
	if err != nil {
		w.t.Fatal(err)
	}
	return r
}
