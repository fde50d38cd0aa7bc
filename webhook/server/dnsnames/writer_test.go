package dnsnames_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/validation"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/server/dnsnames"
	"github.com/spokedns/spokedns/webhook/server/dnsnames/v1alpha1"
	"github.com/spokedns/spokedns/webhook/status"
)

// cluster stores DNSNames as an API server does, and runs a Writer on its rows.
type cluster struct {
	*testing.T
	rows    []status.Row
	version watch.Version // of all objects
	release dnsnames.Release
	writer  *dnsnames.Writer
	stop    context.CancelFunc
	log     strings.Builder

	mu      sync.Mutex
	objects map[string]*v1alpha1.DNSName // by name
	event   func(string, listwatch.Decode)
	missing error // the error of all reads
	role    string
	refuse  func(path string) int // returns a status, or 0
	writes  int
}

func inCluster(t *testing.T, test func(*cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{T: t, objects: map[string]*v1alpha1.DNSName{}, release: dnsnames.Release{Namespace: "dns", Name: "webhook"}, role: "1"}
		c.stop, c.refuse = func() {}, func(string) int { return 0 }
		c.restart()
		test(c)
	})
}

func (c *cluster) restart() {
	c.stop()
	synctest.Wait()
	var ctx context.Context
	ctx, c.stop = context.WithCancel(c.Context())
	c.writer = dnsnames.NewWriter(ctx, c, c.release, c.versions, slog.New(slog.NewTextHandler(&c.log, nil)))
	synctest.Wait()
}

func (c *cluster) versions() func(claim.Ref) watch.Version {
	return func(claim.Ref) watch.Version { return c.version }
}

// run returns the number of writes within a time.
func (c *cluster) run(duration time.Duration) int {
	c.writes = 0
	for end, isFirst := time.Now().Add(duration), true; time.Now().Before(end); isFirst = false {
		c.writer.Update(c.Context(), slices.Values(c.rows), isFirst)
		time.Sleep(2 * time.Second)
	}
	synctest.Wait()
	return c.writes
}

func decoder(o any) listwatch.Decode {
	return func(into any) error {
		text, _ := json.Marshal(o)
		return json.Unmarshal(text, into)
	}
}

func (c *cluster) Get(_ context.Context, _ string, into any) error {
	if c.role == "" {
		return &listwatch.Refusal{Code: http.StatusForbidden}
	}
	return decoder(map[string]any{"metadata": map[string]string{"name": "role", "uid": c.role}})(into)
}

func (c *cluster) List(_ context.Context, _ string, query url.Values, each func(listwatch.Decode) error) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.missing != nil {
		return "", c.missing
	}
	for _, o := range c.objects {
		if query.Get("labelSelector") == v1alpha1.ReleaseLabel+"="+o.Labels[v1alpha1.ReleaseLabel] {
			_ = each(decoder(o))
		}
	}
	return "1", nil
}

func (c *cluster) Watch(ctx context.Context, _ string, _ url.Values, _ string, opened func(), event func(string, listwatch.Decode)) (
	string, error,
) {
	c.event = event
	opened()
	<-ctx.Done()
	return "1", nil
}

func (c *cluster) Write(_ context.Context, method, at string, _ url.Values, object any) error {
	c.writes++
	if code := c.refuse(at); code != 0 {
		return &listwatch.Refusal{Code: code}
	}
	if method == http.MethodDelete {
		c.event("DELETED", decoder(c.objects[path.Base(at)]))
		delete(c.objects, path.Base(at))
		return nil
	}
	o := new(v1alpha1.DNSName)
	c.objects[path.Base(at)] = o
	c.event("MODIFIED", decoder(object))
	return decoder(object)(o)
}

func (c *cluster) stored(host string) *v1alpha1.DNSName {
	for _, o := range c.objects {
		if o.Spec.Host == host {
			return o
		}
	}
	return nil
}

func (c *cluster) expect(what string, writes int) {
	c.Helper()
	if got := c.run(3 * time.Minute); got != writes {
		c.Errorf("%s: got %d writes, want %d", what, got, writes)
	}
}

func row(namespace, name string, state status.State, why string) status.Row {
	records := []status.Record{{Type: "A", TTL: 60, Values: []string{"10.0.0.1"}}}
	return status.Row{
		Host: name + ".example.org", Object: claim.Ref{Kind: "crd", Namespace: namespace, Name: name}, State: state, Why: why,
		IsProblem: why != "", Views: []status.RowView{{View: "public", Zone: "example.org", State: state, Records: records}},
	}
}

func TestOnlyChangesAreWritten(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.rows = []status.Row{row("shop", "www", status.Published, ""), row("shop", "api", status.Held, "stale for 3m"), {Host: "foreign"}}
		c.rows[0].Since = time.Now().UTC()
		c.expect("new names", 2)
		if got := dnsnames.RowOf(c.stored("www.example.org")); !reflect.DeepEqual(got, c.rows[0]) {
			c.Errorf("got %+v, want %+v", got, c.rows[0])
		}
		heldSince := c.stored("api.example.org").Status.Since

		c.restart()
		c.rows[0].Since, c.rows[1].Why, c.rows[1].IsProblem = time.Time{}, "stale for 4m", false
		c.expect("a restart", 0)
		c.rows[1].Why = "paused"
		c.expect("another reason", 1)
		c.rows[1].IsProblem = true
		c.expect("the end of the patience", 1)
		if o := c.stored("api.example.org"); o.Status.Since != heldSince || o.Labels[v1alpha1.ProblemLabel] != "true" {
			c.Errorf("got %+v, want a problem since %s", o, heldSince)
		}

		edited := *c.stored("www.example.org")
		edited.Status.Answers = "none"
		c.event("MODIFIED", decoder(edited))
		c.expect("an edit", 1)
		c.role = "2"
		c.expect("a replaced role", 2)
		c.role = ""
		c.expect("an uninstallation", 0)

		c.restart()
		c.rows = nil
		c.expect("removed names", 2)
		if len(c.objects) > 0 || c.log.Len() > 0 {
			c.Errorf("got %v, and the log %s", c.objects, &c.log)
		}
	})
}

func TestRecordsThatMayBeOfAnotherTeamAreNotShown(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for _, state := range status.RowStates() {
			c.rows = []status.Row{row("shop", "www", state, "https://user:hunter2@dns.example.org fails")}
			c.run(time.Minute)
			text, _ := json.Marshal(c.objects)
			if strings.Contains(string(text), "10.0.0.1") != (state == status.Published) || strings.Contains(string(text), "hunter2") {
				c.Errorf("%s: %s", state, text)
			}
		}
	})
}

func TestManyNamesCauseFewWritesAndDelayNoOtherTeam(t *testing.T) {
	inCluster(t, func(c *cluster) {
		for i := range 5000 {
			c.rows = append(c.rows, row("shop", fmt.Sprint(i), status.Published, ""))
		}
		c.rows = append(c.rows, row("shop", "late", status.Held, "paused"), row("blog", "www", status.Published, ""))
		if writes := c.run(time.Second); writes > 700 || c.stored("late.example.org") == nil || c.stored("www.example.org") == nil {
			c.Errorf("the first %d writes must be at most 700, and have the problem and the other team", writes)
		}
		if c.run(150 * time.Second); len(c.objects) != len(c.rows) {
			c.Errorf("got %d DNSNames, want %d", len(c.objects), len(c.rows))
		}
	})
}

func TestWhatRefusesDNSNamesDoesNotStopTheOthers(t *testing.T) {
	for _, code := range []int{http.StatusForbidden, http.StatusUnprocessableEntity} {
		inCluster(t, func(c *cluster) {
			c.refuse = func(at string) int { return map[bool]int{true: code}[strings.Contains(at, "strict")] }
			for i := range 300 {
				c.rows = append(c.rows, row("strict", fmt.Sprint(i), status.Held, "paused"))
			}
			c.rows = append(c.rows, row("shop", "strict", status.Held, "paused"), row("shop", "www", status.Published, ""))
			if writes := c.run(2 * time.Minute); writes > 20 || c.stored("www.example.org") == nil {
				c.Errorf("%d: got %d DNSNames from %d writes", code, len(c.objects), writes)
			}
			c.refuse = func(string) int { return 0 }
			if c.run(10 * time.Minute); len(c.objects) != len(c.rows) || strings.Count(c.log.String(), "\n") != 1 {
				c.Errorf("%d: got %d DNSNames after the refusals, and the log %s", code, len(c.objects), &c.log)
			}
		})
	}
}

func TestADNSNameSaysWhyAViewLacksItAndWhichVersionItShows(t *testing.T) {
	inCluster(t, func(c *cluster) {
		www, api := row("shop", "www", status.Published, ""), row("shop", "api", status.Waiting, "")
		api.Object = www.Object
		wildcard := &status.Wildcard{Host: "*.example.org", Records: []status.Record{{Type: "A", Values: []string{"203.0.113.1"}}}}
		www.Views = append(www.Views, status.RowView{View: "other", State: status.Dropped, Why: "its class is nginx", Wildcard: wildcard})
		www.Since = time.Now().UTC()
		c.rows, c.version = []status.Row{www, api}, watch.Version{ResourceVersion: "7", Generation: 2}
		c.expect("new names", 2)
		o := c.stored("www.example.org")
		if s := o.Status; s.Why != "view other: its class is nginx" || s.Answers != "public=10.0.0.1 other=203.0.113.1(wildcard)" ||
			s.ObjectVersion != "7" || s.ObjectGeneration != 2 || s.ObjectNames != 2 || o.Labels["velero.io/exclude-from-backup"] != "true" {
			c.Errorf("got %+v", o)
		}
		if got := dnsnames.RowOf(o); !reflect.DeepEqual(got, www) {
			c.Errorf("got %+v, want %+v", got, www)
		}
		for host, want := range map[string]bool{www.Host: true, api.Host: false} {
			if got := c.stored(host).Status.Conditions; meta.IsStatusConditionTrue(got, v1alpha1.Ready) != want {
				c.Errorf("%s: got %+v", host, got)
			}
		}
		c.restart()
		c.expect("a restart", 0)
		c.version.ResourceVersion = "8"
		c.expect("another version", 2)
	})
}

func TestAQuotaLetsNoDNSNameBecomeOutdated(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.rows = []status.Row{row("shop", "www", status.Published, "")}
		c.run(time.Minute)
		c.refuse = func(at string) int { return map[bool]int{true: http.StatusForbidden}[c.objects[path.Base(at)] == nil] }
		c.rows = append(c.rows, row("shop", "api", status.Published, ""))
		c.run(20 * time.Minute)
		c.rows[0] = row("shop", "www", status.Held, "paused")
		if c.run(5 * time.Second); !c.stored("www.example.org").Status.Problem {
			c.Errorf("got %+v", c.stored("www.example.org"))
		}
	})
}

func TestANamespaceThatIsCreatedAgainGetsItsDNSNamesSoon(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.rows, c.refuse = []status.Row{row("shop", "www", status.Leaving, "")}, func(string) int { return http.StatusNotFound }
		c.run(20 * time.Minute)
		c.refuse = func(string) int { return 0 }
		if c.run(35 * time.Second); len(c.objects) != 1 || c.log.Len() > 0 {
			c.Errorf("got %v, and the log %s", c.objects, &c.log)
		}
	})
}

func TestWritingBeginsWhenTheCRDAndThePermissionExist(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.rows, c.missing = []status.Row{row("shop", "www", status.Published, "")}, &listwatch.Refusal{Code: http.StatusForbidden}
		c.restart()
		for writes, missing := range []error{&listwatch.Refusal{Code: http.StatusNotFound}, nil} {
			c.mu.Lock()
			c.missing = missing
			c.mu.Unlock()
			c.expect(fmt.Sprint(missing), writes)
		}
		if log := c.log.String(); strings.Count(log, "\n") != 1 || !strings.Contains(log, "level=INFO") {
			c.Errorf("the log is %s", log)
		}
	})
}

func TestEachReleaseHasItsOwnValidObjects(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		text := rapid.OneOf(rapid.String(), rapid.StringMatching(`[a-z.-]{0,300}`))
		releases := rapid.SliceOfNDistinct(text, 2, 2, rapid.ID).Draw(r, "releases")
		names := rapid.SliceOfNDistinct(text, 1, 3, rapid.ID).Draw(r, "names")
		inCluster(t, func(c *cluster) {
			for _, name := range names {
				c.rows = append(c.rows, row("shop", name, status.Published, ""))
			}
			for _, c.release.Name = range releases {
				c.restart()
				c.run(time.Second)
			}
			for name, o := range c.objects {
				if validation.IsDNS1123Subdomain(name) != nil || validation.IsValidLabelValue(o.Labels[v1alpha1.ReleaseLabel]) != nil {
					r.Errorf("%+v is invalid", o.ObjectMeta)
				}
			}
			if len(c.objects) != len(releases)*len(names) {
				r.Errorf("got %q", slices.Collect(maps.Keys(c.objects)))
			}
		})
	})
}
