package install

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	helmchart "helm.sh/helm/v4/pkg/chart/v2"

	"github.com/spokedns/spokedns/charts"
	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// cluster is a fake managedRelease, which logs the calls that change it.
type cluster struct {
	found     Found
	drift     string
	undrained string
	down      string
	namespace bool
	deleting  string
	whyKept   string
	reason    Reason // why a Secret cannot be copied
	fails     map[string]error
	log       []string
}

func (c *cluster) do(what string) error {
	c.log = append(c.log, what)
	return c.fails[what]
}

func (c *cluster) Find(context.Context) (Found, error)     { return c.found, c.fails["find"] }
func (c *cluster) Drifted(context.Context) (string, error) { return c.drift, c.fails["drifted"] }
func (c *cluster) Up(context.Context) (bool, string, error) {
	return c.down == "", c.down, c.fails["up"]
}
func (c *cluster) Rollback(context.Context, int) error   { return c.do("rollback") }
func (c *cluster) Release(context.Context) error         { return c.do("release") }
func (c *cluster) Drain(context.Context) error           { return c.do("drain") }
func (c *cluster) Uninstall(context.Context) error       { return c.do("uninstall") }
func (c *cluster) CreateNamespace(context.Context) error { return c.do("make namespace") }
func (c *cluster) Install(context.Context, string) error { return c.do("install") }
func (c *cluster) Upgrade(context.Context, string) error { return c.do("upgrade") }
func (c *cluster) Drained(context.Context) (bool, string, error) {
	return c.undrained == "", c.undrained, c.fails["drained"]
}

func (c *cluster) Namespace(context.Context) (bool, string, error) {
	return c.namespace, c.deleting, c.fails["namespace"]
}

func (c *cluster) RemoveNamespace(context.Context) (string, error) {
	return c.whyKept, c.do("remove namespace")
}

func (c *cluster) Copy(_ context.Context, s []v1alpha1.SecretCopy) (Reason, string, error) {
	return c.reason, string(c.reason), c.do(strings.TrimSpace("copy " + names(s)))
}

func (c *cluster) DeleteOtherCopies(_ context.Context, s []v1alpha1.SecretCopy) error {
	return c.do(strings.TrimSpace("forget all but " + names(s)))
}

func names(secrets []v1alpha1.SecretCopy) string {
	var out []string
	for _, s := range secrets {
		out = append(out, s.Target)
	}
	return strings.Join(out, " ")
}

func engine(t *testing.T) *Engine {
	t.Helper()
	chart, err := OpenChart(charts.Webhook, "webhook")
	if err != nil {
		t.Fatal(err)
	}
	return New(Options{Chart: chart})
}

func TestStep(t *testing.T) {
	e := engine(t)
	wish := Wish{
		Namespace:    "dns",
		Release:      "edge",
		Values:       map[string]any{},
		Secrets:      []v1alpha1.SecretCopy{{Source: "a", Target: "b"}},
		DrainTimeout: time.Minute,
	}
	gone := Wish{Namespace: "dns", Release: "edge", DrainTimeout: time.Minute}
	digest := e.Digest(wish)
	installed := Found{Status: Stands, Ours: true, Digest: digest}
	errUnreachable := errors.New("connection refused")
	for name, c := range map[string]struct {
		cluster cluster
		wish    Wish
		want    State
		reason  Reason
		log     []string
		message string
		err     error
	}{
		"no namespace":                            {cluster{}, wish, Installing, "", []string{"make namespace"}, "was made", nil},
		"no namespace, none specified":            {cluster{}, gone, Gone, "", nil, "no namespace", nil},
		"namespace being deleted":                 {cluster{deleting: "it is being deleted"}, wish, Installing, "", nil, "being deleted", nil},
		"namespace being deleted, none specified": {cluster{deleting: "it is being deleted"}, gone, Removing, "", nil, "being deleted", nil},
		"install":           {cluster{namespace: true}, wish, Installing, "", []string{"copy b", "install"}, "no release yet", nil},
		"Secret not copied": {cluster{namespace: true, reason: SecretTaken}, wish, Failed, SecretTaken, []string{"copy b"}, "", nil},
		"as specified": {cluster{namespace: true, found: installed}, wish, Installed, "",
			[]string{"copy b", "forget all but b"}, "as specified", nil},
		"drifted": {cluster{namespace: true, found: installed, drift: "Service x is gone"}, wish, Installing, "",
			[]string{"copy b", "upgrade"}, "changed or deleted", nil},
		"pods starting": {cluster{namespace: true, found: installed, down: "pulling"}, wish, Installing, "", []string{"copy b"},
			"pulling", nil},
		"pods do not start": {
			cluster{namespace: true, found: Found{Status: Stands, Ours: true, Digest: digest, Age: time.Hour}, down: "ErrImagePull"}, wish, Failed,
			Unhealthy, []string{"copy b"}, "ErrImagePull", nil,
		},
		"other program's release": {cluster{namespace: true, found: Found{Status: Stands}}, wish, Failed, ForeignRelease,
			[]string{"copy b"}, "did not install", nil},
		"action in progress": {cluster{namespace: true, found: Found{Status: Pending, Ours: true}}, wish, Failed, Busy,
			[]string{"copy b"}, "is still running", nil},
		"upgrade interrupted": {cluster{namespace: true, found: Found{Status: Pending, Ours: true, Age: time.Hour, Good: 2}},
			wish, Installing, "", []string{"copy b", "rollback"}, "back to revision 2", nil},
		"none specified": {cluster{namespace: true, found: installed}, gone, Draining, "", []string{"drain"},
			"withdrawn first", nil},
		"draining": {
			cluster{namespace: true, found: Found{Status: Stands, Ours: true, Drains: true}, undrained: "records left"}, gone, Draining, "", nil,
			"records left", nil,
		},
		"metrics unavailable": {
			cluster{namespace: true, found: Found{Status: Stands, Ours: true, Drains: true}, fails: map[string]error{"drained": errUnreachable}},
			gone, Draining, "", nil, "connection refused", nil,
		},
		"drained": {cluster{namespace: true, found: Found{Status: Stands, Ours: true, Drains: true}}, gone, Removing, "",
			[]string{"uninstall", "forget all but", "remove namespace"}, "withdrawn all", nil},
		"drained, namespace in use": {
			cluster{namespace: true, whyKept: "Pod x is in it", found: Found{Status: Stands, Ours: true, Drains: true}}, gone, Gone, "",
			[]string{"uninstall", "forget all but", "remove namespace"}, "the namespace stays: Pod x is in it", nil,
		},
		"only the namespace left": {cluster{namespace: true}, gone, Removing, "", []string{"forget all but", "remove namespace"}, "", nil},
		"rejected by the server": {
			cluster{namespace: true, fails: map[string]error{"install": errors.New("forbidden: attempting to grant")}}, wish, Failed, HelmFailed,
			[]string{"copy b", "install"}, "attempting to grant", nil,
		},
		"timeout": {cluster{namespace: true, fails: map[string]error{"install": context.DeadlineExceeded}}, wish, "", "",
			[]string{"copy b", "install"}, "", context.DeadlineExceeded},
		"cluster unreachable": {cluster{fails: map[string]error{"namespace": errUnreachable}}, wish, "", "", nil, "",
			errUnreachable},
		"release unreadable": {cluster{namespace: true, fails: map[string]error{"find": errUnreachable}}, wish, "", "",
			[]string{"copy b"}, "", errUnreachable},
	} {
		t.Run(name, func(t *testing.T) {
			r, err := e.step(t.Context(), &c.cluster, c.wish)
			if !errors.Is(err, c.err) || r.State != c.want || r.Reason != c.reason || !strings.Contains(r.Message, c.message) {
				t.Errorf("%+v, %v: want %s %s, %q", r, err, c.want, c.reason, c.message)
			}
			if diff := cmp.Diff(c.log, c.cluster.log); diff != "" {
				t.Errorf("-want +did\n%s", diff)
			}
			if waits := r.State == Installing || r.State == Draining || r.State == Removing; waits != (r.Again > 0) && r.Reason == "" {
				t.Errorf("%s: again in %s", r.State, r.Again)
			}
		})
	}
}

// TestStepReportsRecordsLeft checks that the report contains whether records may remain in DNS.
func TestStepReportsRecordsLeft(t *testing.T) {
	e := engine(t)
	gone := Wish{Namespace: "dns", Release: "edge", DrainTimeout: time.Minute}
	for name, c := range map[string]struct {
		found     Found
		undrained string
		left      bool
	}{
		"withdrawn": {Found{Status: Stands, Ours: true, Drains: true}, "", false},
		"too slow":  {Found{Status: Stands, Ours: true, Drains: true, DrainingFor: time.Hour}, "records left", true},
		"kept":      {Found{Status: Stands, Ours: true, Keeps: true}, "", true},
	} {
		r, err := e.step(t.Context(), &cluster{namespace: true, found: c.found, undrained: c.undrained}, gone)
		if err != nil || r.Did != Uninstall || r.Left != c.left {
			t.Errorf("%s: %+v, %v", name, r, err)
		}
	}
}

func TestDescribePlan(t *testing.T) {
	w := Wish{
		Namespace: "dns",
		Release:   "edge",
		Values:    map[string]any{"a": map[string]any{"b": "new", "c": int64(1)}, "d": []any{"x"}},
		Secrets:   []v1alpha1.SecretCopy{{Source: "s", Target: "t"}},
	}
	old := map[string]any{"a": map[string]any{"b": "old-and-secret", "c": 1.0}, "e": true}
	want := "= Secret s as dns/t\nupgrade release dns/edge: because\n~ a.b: \"new\"\n+ d: [\"x\"]\n- e\n"
	if got := describePlan(w, true, Upgrade, "because", old); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
	want = "+ namespace dns\n= Secret s as dns/t\ninstall release dns/edge: because\n+ a.b: \"new\"\n+ a.c: 1\n+ d: [\"x\"]\n"
	if got := describePlan(w, false, Install, "because", nil); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
	if got := describePlan(
		Wish{Namespace: "dns", Release: "edge"}, true, Drain, "because", old,
	); got != "drain and uninstall release dns/edge: because\n" {
		t.Error(got)
	}
}

func TestMetricValue(t *testing.T) {
	text := "# HELP external_dns_controller_no_op_runs_total x\nexternal_dns_controller_no_op_runs_total 3\n" +
		"external_dns_controller_no_op_runs_total_other 9\n"
	if got := metricValue([]byte(text), idleRuns); got != 3 {
		t.Error(got)
	}
	for _, none := range []string{"", "external_dns_controller_no_op_runs_total", "external_dns_controller_no_op_runs_total x", "other 1"} {
		if got := metricValue([]byte(none), idleRuns); got != 0 {
			t.Errorf("%q: %v", none, got)
		}
	}
}

func TestKeepsRecords(t *testing.T) {
	for name, c := range map[string]struct {
		values map[string]any
		want   bool
	}{
		"by default":  {nil, false},
		"sync":        {map[string]any{"externalDNS": map[string]any{"policy": "sync", "registry": "dynamodb"}}, false},
		"upsert-only": {map[string]any{"externalDNS": map[string]any{"policy": "upsert-only"}}, true},
		"create-only": {map[string]any{"externalDNS": map[string]any{"policy": "create-only"}}, true},
		"no registry": {map[string]any{"externalDNS": map[string]any{"registry": "noop"}}, true},
	} {
		if got := keepsRecords(&helmchart.Chart{Values: map[string]any{"drain": false}}, c.values); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
	if !keepsRecords(&helmchart.Chart{}, nil) {
		t.Error("records are not kept with a chart without the value drain")
	}
}

// TestWithDrainCopiesValues checks that the original values are not changed, because Helm modifies the values it gets.
func TestWithDrainCopiesValues(t *testing.T) {
	values := map[string]any{"a": map[string]any{"b": "x"}}
	other := withDrain(values)
	other["a"].(map[string]any)["b"] = "y"
	if diff := cmp.Diff(map[string]any{"a": map[string]any{"b": "x"}}, values); diff != "" {
		t.Error(diff)
	}
	if !slices.Contains([]any{other["drain"]}, any(true)) {
		t.Errorf("%v does not drain", other)
	}
}
