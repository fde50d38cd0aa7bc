package list

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/page/pagetest"
	"github.com/spokedns/spokedns/webhook/status"
)

func listed(t *testing.T, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	var out, messages strings.Builder
	err = Run(t.Context(), "v1", args, &out, &messages)
	return out.String(), messages.String(), err
}

func pagesOf(s *pagetest.Source) http.Handler {
	return page.Handler(func() page.Source { return s }, "v1")
}

func urlOf(t *testing.T, s *pagetest.Source) string {
	server := httptest.NewServer(pagesOf(s))
	t.Cleanup(server.Close)
	return "--url=" + server.URL
}

// clusterWith returns the flag for a cluster without kubectl, whose context has the namespace shop. It has a release in each of some
// namespaces, and one without a source does not respond. Without releases, it forbids all requests.
func clusterWith(t *testing.T, releases map[string]*pagetest.Source) string {
	t.Setenv("PATH", t.TempDir())
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"kind":"Status","message":"it is forbidden"}`, http.StatusForbidden)
	})
	var all []string
	servePods := func(path string, pods ...string) {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"metadata":{"resourceVersion":"1"},"items":[%s]}`, strings.Join(pods, ","))
		})
	}
	for namespace, s := range releases {
		pod := fmt.Sprintf(`{"metadata":{"namespace":%q,"name":"x","labels":{"app.kubernetes.io/instance":"dns"}}}`, namespace)
		all = append(all, pod)
		servePods("/api/v1/namespaces/"+namespace+"/pods", pod)
		if proxy := "/api/v1/namespaces/" + namespace + "/pods/x:8080/proxy"; s != nil {
			mux.Handle(proxy+"/", http.StripPrefix(proxy, pagesOf(s)))
		}
	}
	if all != nil {
		servePods("/api/v1/pods", all...)
	}
	api := httptest.NewServer(mux)
	t.Cleanup(api.Close)

	file := filepath.Join(t.TempDir(), "config")
	kubeconfig := fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: x,
		contexts: [{name: x, context: {cluster: x, namespace: shop}}], clusters: [{name: x, cluster: {server: %q}}]}`, api.URL)
	if err := os.WriteFile(file, kubeconfig, 0o600); err != nil {
		t.Fatal(err)
	}
	return "--kubeconfig=" + file
}

// hostsIn returns the first labels of the hosts in a table.
func hostsIn(table string) string {
	var labels []string
	for line := range strings.Lines(table) {
		if before, _, hasHost := strings.Cut(line, ".ex"); hasHost {
			labels = append(labels, before[strings.LastIndex(before, " ")+1:])
		}
	}
	return strings.Join(labels, " ")
}

func TestTheTable(t *testing.T) {
	url := urlOf(t, pagetest.Site(time.Now()))
	for args, want := range map[string]string{
		"-n ops": `NAME                OBJECT          PUBLIC   INTERNAL    STATE       AGE   REASON
admin.example.org   ingress/admin   <none>   10.20.0.7   published   -
`,
		"-n ops --no-headers -o wide": "admin.example.org   ingress/admin   <none> (excluded by a rule)   A 10.20.0.7   published   -\n",
		"www": `NAMESPACE   NAME              OBJECT          PUBLIC         INTERNAL              STATE       AGE   REASON
shop        www.example.org   ingress/front   203.0.113.10   10.20.0.4,10.21.0.4   published   26h
`,
		"-n blog --no-headers": "blog.exmaple.org   ingress/web   <none>   <none>   in no zone   -   " +
			"it is in none of the zones: example.net, example.org; did you mean blog.example.org?\n",
	} {
		got, stderr, err := listed(t, append(strings.Fields(args), url)...)
		if diff := cmp.Diff(want, got); diff != "" || stderr != "" || err != nil {
			t.Errorf("%s: %v %s (-want +got):\n%s", args, err, stderr, diff)
		}
	}
}

func TestWhichNamesTheFlagsSelect(t *testing.T) {
	cluster := clusterWith(t, map[string]*pagetest.Source{"dns": pagetest.Site(time.Now())})
	for args, want := range map[string]string{
		"":                          "api new shop www",
		"-n ops":                    "admin",
		"-A":                        "mail old blog admin api new shop www",
		"-A -n ops --problems":      "mail old blog api shop",
		"--webhook-namespace=dns w": "new www",
		"-n dns":                    "No names found in dns namespace.\n",
		"-n ops --problems":         "No names with a problem found in ops namespace.\n",
		"-A nothing":                "No names found.\n",
	} {
		stdout, stderr, err := listed(t, append(strings.Fields(args), cluster)...)
		if got := hostsIn(stdout) + stderr; got != want || err != nil || (stdout == "") == (stderr == "") {
			t.Errorf("%s: got %q and %v, want %q:\n%s", args, got, err, want, stdout)
		}
	}
}

func TestSeveralReleasesShareOneTable(t *testing.T) {
	other := pagetest.Site(time.Now())
	other.Known = []status.Name{{View: "public", Host: "blog.exmaple.org", State: status.Published}}
	other.Known[0].Claims = append(other.Known[0].Claims, other.InVain[0].Object)
	other.InVain = nil
	releases := map[string]*pagetest.Source{"a": pagetest.Site(time.Now()), "b": other}
	stdout, _, err := listed(t, "-n", "blog", clusterWith(t, releases))
	if err != nil || hostsIn(stdout) != "blog" || !strings.Contains(stdout, "WEBHOOK") || !strings.Contains(stdout, " b/dns ") {
		t.Errorf("got %v, want only the row of the webhook that has the zone:\n%s", err, stdout)
	}
	if stdout, _, err := listed(t, "-n", "blog", "--problems", clusterWith(t, releases)); err != nil || stdout != "" {
		t.Errorf("got %v, want no problem:\n%s", err, stdout)
	}

	releases["b"] = nil
	stdout, _, err = listed(t, "-n", "ops", clusterWith(t, releases))
	if hostsIn(stdout) != "admin" || !strings.Contains(fmt.Sprint(err), "incomplete\nwebhook b/dns: ") {
		t.Errorf("got %v, want the rows of the other webhook, and an error:\n%s", err, stdout)
	}
}

func TestWhatCannotBeReadIsNoEmptyList(t *testing.T) {
	if _, stderr, err := listed(t, clusterWith(t, nil)); !listwatch.Refused(err, http.StatusForbidden) || stderr != "" {
		t.Errorf("got %v and %q, want the refusal", err, stderr)
	}
	standby := pagetest.Site(time.Now())
	standby.Is.Standby = "replica b leads"
	if stdout, _, err := listed(t, urlOf(t, standby)); !strings.Contains(fmt.Sprint(err), "replica b leads") || stdout != "" {
		t.Errorf("got %v and %q, want an error", err, stdout)
	}
}

func TestDocumentsHaveTheRows(t *testing.T) {
	site := pagetest.Site(time.Now().UTC().Truncate(time.Second))
	for _, format := range []string{"json", "yaml"} {
		for part, want := range map[string][]status.Row{"www": site.RowsOf(pagetest.Host), "nothing": {}} {
			stdout, stderr, err := listed(t, part, "-o", format, urlOf(t, site))
			var got struct{ Items []status.Row }
			if err != nil || stderr != "" || yaml.Unmarshal([]byte(stdout), &got) != nil || json.Valid([]byte(stdout)) != (format == "json") {
				t.Fatalf("%s: %v %s\n%s", format, err, stderr, stdout)
			}
			if diff := cmp.Diff(want, got.Items); diff != "" {
				t.Errorf("%s (-want +got):\n%s", format, diff)
			}
		}
	}
}

func TestTextFromUsersStaysText(t *testing.T) {
	const text = "a\x1b[2J\u009b2J\u202e\nb"
	site := pagetest.Site(time.Now())
	site.InVain, site.Is.Backends[0].View = nil, text
	site.Known = []status.Name{{View: text, Host: text, Why: text, Records: []status.Record{{Type: "A", Values: []string{text}}}}}
	site.Known[0].State = status.Held
	for _, format := range []string{"text", "wide", "json", "yaml"} {
		stdout, _, err := listed(t, "-o", format, urlOf(t, site))
		if err != nil || !strings.Contains(stdout, "2J") || strings.ContainsAny(stdout, "\x1b\u009b\u202e") || strings.Contains(stdout, "\nb") {
			t.Errorf("%s: %v: %q", format, err, stdout)
		}
	}
}

func TestThePodRelaysTheSelectedRows(t *testing.T) {
	url := urlOf(t, pagetest.Site(time.Now()))
	for wanted, want := range map[selection]int{{}: 8, {namespace: "shop", onlyProblems: true}: 2, {part: "www"}: 1} {
		stdout, _, err := listed(t, append(wanted.arguments()[1:], url)...)
		var got page.Rows
		if err != nil || json.Unmarshal([]byte(stdout), &got) != nil || len(got.Rows) != want {
			t.Errorf("%+v: got %v, want %d rows:\n%s", wanted, err, want, stdout)
		}
	}
}
