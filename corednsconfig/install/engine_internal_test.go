package install

import (
	"context"
	"errors"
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
	drift     string // what others have changed
	undrained string // why the records are not withdrawn yet
	down      string // why the pods are not available
	namespace bool   // the namespace exists
	deleting  string // the message while the namespace is being deleted
	whyKept   string
	reason    Reason           // why a Secret cannot be copied
	fails     map[string]error // the errors to return, by call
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
		"no namespace": {
			cluster: cluster{},
			wish:    wish,
			want:    Installing,
			log:     []string{"make namespace"},
			message: "was made",
		},
		"no namespace, none specified": {
			cluster: cluster{},
			wish:    gone,
			want:    Gone,
			message: "no namespace",
		},
		"namespace being deleted": {
			cluster: cluster{deleting: "it is being deleted"},
			wish:    wish,
			want:    Installing,
			message: "being deleted",
		},
		"namespace being deleted, none specified": {
			cluster: cluster{deleting: "it is being deleted"},
			wish:    gone,
			want:    Removing,
			message: "being deleted",
		},
		"install": {
			cluster: cluster{namespace: true},
			wish:    wish,
			want:    Installing,
			log:     []string{"copy b", "install"},
			message: "no release yet",
		},
		"Secret not copied": {
			cluster: cluster{namespace: true, reason: SecretTaken},
			wish:    wish,
			want:    Failed,
			reason:  SecretTaken,
			log:     []string{"copy b"},
		},
		"as specified": {
			cluster: cluster{namespace: true, found: installed},
			wish:    wish,
			want:    Installed,
			log:     []string{"copy b", "forget all but b"},
			message: "as specified",
		},
		"drifted": {
			cluster: cluster{namespace: true, found: installed, drift: "Service x is gone"},
			wish:    wish,
			want:    Installing,
			log:     []string{"copy b", "upgrade"},
			message: "changed or deleted",
		},
		"pods starting": {
			cluster: cluster{namespace: true, found: installed, down: "pulling"},
			wish:    wish,
			want:    Installing,
			log:     []string{"copy b"},
			message: "pulling",
		},
		"pods do not start": {
			cluster: cluster{namespace: true, found: Found{Status: Stands, Ours: true, Digest: digest, Age: time.Hour}, down: "ErrImagePull"},
			wish:    wish,
			want:    Failed,
			reason:  Unhealthy,
			log:     []string{"copy b"},
			message: "ErrImagePull",
		},
		"other program's release": {
			cluster: cluster{namespace: true, found: Found{Status: Stands}},
			wish:    wish,
			want:    Failed,
			reason:  ForeignRelease,
			log:     []string{"copy b"},
			message: "did not install",
		},
		"action in progress": {
			cluster: cluster{namespace: true, found: Found{Status: Pending, Ours: true}},
			wish:    wish,
			want:    Failed,
			reason:  Busy,
			log:     []string{"copy b"},
			message: "is still running",
		},
		"upgrade interrupted": {
			cluster: cluster{namespace: true, found: Found{Status: Pending, Ours: true, Age: time.Hour, Good: 2}},
			wish:    wish,
			want:    Installing,
			log:     []string{"copy b", "rollback"},
			message: "back to revision 2",
		},
		"none specified": {
			cluster: cluster{namespace: true, found: installed},
			wish:    gone,
			want:    Draining,
			log:     []string{"drain"},
			message: "withdrawn first",
		},
		"draining": {
			cluster: cluster{namespace: true, found: Found{Status: Stands, Ours: true, Drains: true}, undrained: "records left"},
			wish:    gone,
			want:    Draining,
			message: "records left",
		},
		"metrics unavailable": {
			cluster: cluster{
				namespace: true,
				found:     Found{Status: Stands, Ours: true, Drains: true},
				fails:     map[string]error{"drained": errUnreachable},
			},
			wish:    gone,
			want:    Draining,
			message: "connection refused",
		},
		"drained": {
			cluster: cluster{namespace: true, found: Found{Status: Stands, Ours: true, Drains: true}},
			wish:    gone,
			want:    Removing,
			log:     []string{"uninstall", "forget all but", "remove namespace"},
			message: "withdrawn all",
		},
		"drained, namespace in use": {
			cluster: cluster{namespace: true, whyKept: "Pod x is in it", found: Found{Status: Stands, Ours: true, Drains: true}},
			wish:    gone,
			want:    Gone,
			log:     []string{"uninstall", "forget all but", "remove namespace"},
			message: "the namespace stays: Pod x is in it",
		},
		"only the namespace left": {
			cluster: cluster{namespace: true},
			wish:    gone,
			want:    Removing,
			log:     []string{"forget all but", "remove namespace"},
		},
		"rejected by the server": {
			cluster: cluster{namespace: true, fails: map[string]error{"install": errors.New("forbidden: attempting to grant")}},
			wish:    wish,
			want:    Failed,
			reason:  HelmFailed,
			log:     []string{"copy b", "install"},
			message: "attempting to grant",
		},
		"timeout": {
			cluster: cluster{namespace: true, fails: map[string]error{"install": context.DeadlineExceeded}},
			wish:    wish,
			log:     []string{"copy b", "install"},
			err:     context.DeadlineExceeded,
		},
		"cluster unreachable": {
			cluster: cluster{fails: map[string]error{"namespace": errUnreachable}},
			wish:    wish,
			err:     errUnreachable,
		},
		"release unreadable": {
			cluster: cluster{namespace: true, fails: map[string]error{"find": errUnreachable}},
			wish:    wish,
			log:     []string{"copy b"},
			err:     errUnreachable,
		},
	} {
		t.Run(name, func(t *testing.T) {
			r, err := e.step(t.Context(), &c.cluster, c.wish)
			if !errors.Is(err, c.err) {
				t.Errorf("error %v, want %v", err, c.err)
			}
			if r.State != c.want || r.Reason != c.reason {
				t.Errorf("%+v: want %s %s", r, c.want, c.reason)
			}
			if !strings.Contains(r.Message, c.message) {
				t.Errorf("%+v: want the message %q", r, c.message)
			}
			if diff := cmp.Diff(c.log, c.cluster.log); diff != "" {
				t.Errorf("-want +did\n%s", diff)
			}
			wantNextStep := r.State == Installing || r.State == Draining || r.State == Removing
			hasNextStep := r.Again > 0
			if r.Reason == "" && hasNextStep != wantNextStep {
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
		"withdrawn": {found: Found{Status: Stands, Ours: true, Drains: true}},
		"too slow": {
			found:     Found{Status: Stands, Ours: true, Drains: true, DrainingFor: time.Hour},
			undrained: "records left",
			left:      true,
		},
		"kept": {found: Found{Status: Stands, Ours: true, Keeps: true}, left: true},
	} {
		r, err := e.step(t.Context(), &cluster{namespace: true, found: c.found, undrained: c.undrained}, gone)
		if err != nil || r.Did != Uninstall || r.Left != c.left {
			t.Errorf("%s: %+v, %v", name, r, err)
		}
	}
}

func TestDescribePlan(t *testing.T) {
	const namespaceExists, namespaceMissing = true, false
	w := Wish{
		Namespace: "dns",
		Release:   "edge",
		Values:    map[string]any{"a": map[string]any{"b": "new", "c": int64(1)}, "d": []any{"x"}},
		Secrets:   []v1alpha1.SecretCopy{{Source: "s", Target: "t"}},
	}
	old := map[string]any{"a": map[string]any{"b": "old-and-secret", "c": 1.0}, "e": true}
	want := "= Secret s as dns/t\nupgrade release dns/edge: because\n~ a.b: \"new\"\n+ d: [\"x\"]\n- e\n"
	if got := describePlan(w, namespaceExists, Upgrade, "because", old); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
	want = "+ namespace dns\n= Secret s as dns/t\ninstall release dns/edge: because\n+ a.b: \"new\"\n+ a.c: 1\n+ d: [\"x\"]\n"
	if got := describePlan(w, namespaceMissing, Install, "because", nil); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
	got := describePlan(Wish{Namespace: "dns", Release: "edge"}, namespaceExists, Drain, "because", old)
	if got != "drain and uninstall release dns/edge: because\n" {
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
		"by default":  {values: nil, want: false},
		"sync":        {values: map[string]any{"externalDNS": map[string]any{"policy": "sync", "registry": "dynamodb"}}, want: false},
		"upsert-only": {values: map[string]any{"externalDNS": map[string]any{"policy": "upsert-only"}}, want: true},
		"create-only": {values: map[string]any{"externalDNS": map[string]any{"policy": "create-only"}}, want: true},
		"no registry": {values: map[string]any{"externalDNS": map[string]any{"registry": "noop"}}, want: true},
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
	if drains, _ := other["drain"].(bool); !drains {
		t.Errorf("%v does not drain", other)
	}
}
