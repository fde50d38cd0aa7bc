package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/command/plan"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// shop has manifests with a public name, an internal name, and a name in another zone.
const shop = `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, namespace: shop}
spec:
  ingressClassName: nginx
  rules: [{host: www.example.org}, {host: www.example.net}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: admin, namespace: shop}
spec:
  ingressClassName: nginx-internal
  rules: [{host: admin.example.org}]
status: {loadBalancer: {ingress: [{ip: 10.1.2.3}]}}
`

// runPlan runs the command plan with manifests on standard input.
func runPlan(t *testing.T, manifests string, args ...string) (stdout string, err error) {
	t.Helper()
	var out, log bytes.Buffer
	err = run(t.Context(), testVersion, append([]string{"plan", "--file=-"}, args...), strings.NewReader(manifests), &out, &log)
	if log.Len() > 0 {
		t.Logf("log:\n%s", &log)
	}
	return out.String(), err
}

// isExitStatus reports whether err is no failure, but the result of a plan, such as plan.Changes.
func isExitStatus(err error) bool {
	var status commandline.ExitStatus
	return errors.As(err, &status)
}

func tempFile(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestPlanWithoutClusterAndDNS(t *testing.T) {
	t.Setenv("CUSTOM_IP", "203.0.113.10")
	got, err := runPlan(t, shop, "--zone=example.org")
	if !errors.Is(err, plan.Changes) {
		t.Errorf("got %v, want the exit status of a plan that changes something", err)
	}
	const want = `default: example.org, taken to be empty
  + admin.example.org  10.1.2.3      keep by excludeIngressClasses, for ingress/shop/admin
  + www.example.org    203.0.113.10  rewrite to custom-ip by customIP, for ingress/shop/shop

Note: 1 object has no address yet, such as Ingress shop/shop: planned with address 10.0.0.1 (--address)
Note: 1 name is in none of the zones, such as www.example.net
WARNING: view default publishes private addresses for 1 name, such as admin.example.org (10.1.2.3). Its zones may be public. ` +
		`To keep them out, set addresses: public in the view (in the chart: webhook.config.views.default; without a file: create one with ` +
		`--print-config). If they are intended, set addresses: [public, private]
2 to create.
`
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the plan (-want +got):\n%s", diff)
	}
}

func TestPlanTakesFlagsOfExternalDNS(t *testing.T) {
	for _, c := range []struct {
		flags []string
		want  string // names that are created
	}{
		{nil, "admin.example.org www.example.org"},
		{[]string{"--source=service"}, ""},
		{[]string{"--source", "ingress", "--ingress-class=nginx"}, "www.example.org"},
		{[]string{"--exclude-domains=admin.example.org"}, "www.example.org"},
		{
			[]string{"--fqdn-template={{.Name}}.tmpl.example.org", "--combine-fqdn-annotation"},
			"admin.example.org admin.tmpl.example.org shop.tmpl.example.org www.example.org",
		},
	} {
		out, err := runPlan(t, shop, append([]string{"--zone=example.org", "-o=json", "--"}, c.flags...)...)
		if err != nil && !isExitStatus(err) {
			t.Errorf("%q: %v", c.flags, err)
			continue
		}
		var p preview.Plan
		if err := json.Unmarshal([]byte(out), &p); err != nil {
			t.Fatal(err)
		}
		var created []string
		for _, n := range p.Views[0].Names {
			if n.Action == preview.Create {
				created = append(created, n.Host)
			}
		}
		if got := strings.Join(created, " "); got != c.want {
			t.Errorf("%q creates %q, want %q", c.flags, got, c.want)
		}
	}
}

// hubConfig publishes all names with the address of a hub.
const hubConfig = `
views:
  - name: public
    zones: [example.org]
    backend: {memory: {}}
    rules: [{action: rewrite, target: hub}]
targets: {hub: {static: [203.0.113.10]}}
`

func TestPlanOfAChangedConfiguration(t *testing.T) {
	old := tempFile(t, "old.yaml", hubConfig)
	now := tempFile(t, "now.yaml", strings.Replace(hubConfig, "203.0.113.10", "203.0.113.20", 1))
	got, err := runPlan(t, shop, "--config="+now, "--diff="+old)
	if !errors.Is(err, plan.Changes) || !strings.Contains(got, "~ www.example.org    203.0.113.10 → 203.0.113.20") {
		t.Errorf("got %v and\n%s", err, got)
	}
	if got, err := runPlan(t, shop, "--config="+now, "--diff="+now); err != nil || !strings.HasSuffix(got, "Nothing to do; 2 unchanged.\n") {
		t.Errorf("against itself: %v and\n%s", err, got)
	}
}

// Two versions of the manifests are compared without the zones, and without the keys of the DNS service.
func TestPlanOfChangedManifests(t *testing.T) {
	const settings = "{rfc2136: {servers: [\"127.0.0.1:1\"], tsig: {name: key, secretFile: /nowhere}}}"
	config := tempFile(t, "views.yaml", strings.Replace(hubConfig, "{memory: {}}", settings, 1))
	old := tempFile(t, "old.yaml", shop)
	for _, c := range []struct {
		manifests string
		status    error
		want      string
	}{
		{shop, nil, "Nothing to do; 2 unchanged.\n"},
		{strings.ReplaceAll(shop, "www.", "web."), plan.Changes, "1 to create, 1 to delete; 1 unchanged.\n"},
		{"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n", plan.Changes, "2 to delete.\n"},
	} {
		got, err := runPlan(t, c.manifests, "--config="+config, "--diff="+old)
		if !errors.Is(err, c.status) || !strings.HasSuffix(got, c.want) {
			t.Errorf("got %v and\n%s\nwant %v and %s", err, got, c.status, c.want)
		}
	}
}

// external-dns logs the same warning in each synchronization. The plan has it once.
func TestPlanHasWarningsOfExternalDNS(t *testing.T) {
	manifests := strings.Replace(shop, "metadata: {name: shop, ",
		"metadata: {name: shop, annotations: {external-dns.kubernetes.io/ttl: soon}, ", 1)
	got, err := runPlan(t, manifests, "--config="+tempFile(t, "views.yaml", hubConfig))
	if !errors.Is(err, plan.Changes) || strings.Count(got, `Note: external-dns: ingress/shop/shop: "soon" is not a valid TTL value`) != 1 {
		t.Errorf("%v\n%s", err, got)
	}
}

// The chart does not watch Traefik's routers unless they are among its sources.
func TestPlanNamesAKindThatIsNotWatched(t *testing.T) {
	const config = `
views: [{name: public, zones: [example.org], backend: {memory: {}}, rules: [{action: rewrite, target: hub, evenWithoutAddress: true}]}]
targets: {hub: {static: [203.0.113.10]}}
kubernetes: {kinds: [ingress, service]}
`
	const route = `
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: blog}
spec: {routes: [{match: "Host(` + "`blog.example.org`" + `)"}]}
`
	got, err := runPlan(t, route, "--config="+tempFile(t, "views.yaml", config))
	if err != nil || !strings.Contains(got, "objects of kind IngressRoute are ignored") || !strings.Contains(got, "traefik-proxy") {
		t.Errorf("%v\n%s", err, got)
	}
}

// If a file is invalid, its objects are kept as they were, and the comment on the pull request has the error.
func TestPlanOfChangedManifestsWithAnInvalidFile(t *testing.T) {
	config := tempFile(t, "views.yaml", hubConfig)
	old := t.TempDir()
	changed := t.TempDir()
	_, admin, _ := strings.Cut(shop, "---")
	other := strings.NewReplacer("name: admin", "name: other", "admin.example.org", "other.example.org").Replace(admin)
	for path, text := range map[string]string{
		old + "/shop.yaml":      shop,
		changed + "/shop.yaml":  strings.Replace(shop, "rules:", "\trules:", 1), // the tab makes the YAML invalid
		changed + "/other.yaml": other,
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for _, c := range []struct {
		from, to string
		fails    bool
		want     string
	}{
		{from: old, to: changed, fails: true, want: "**DNS:** The plan is incomplete because of errors; 1 to create; 2 unchanged."},
		{from: old + "/", to: changed + "/.", fails: true, want: "**DNS:** The plan is incomplete because of errors; 1 to create; 2 unchanged."},
		// Repairing the file is no error.
		{from: changed, to: old, fails: false, want: "**DNS:** 1 to create, 1 to delete; 1 unchanged."},
	} {
		var out bytes.Buffer
		err := run(t.Context(), testVersion, []string{"plan", "--config=" + config, "--file=" + c.to, "--diff=" + c.from, "-o=markdown"},
			nil, &out, io.Discard)
		if failed := !isExitStatus(err); failed != c.fails {
			t.Errorf("got %v, want a failure: %t", err, c.fails)
		}
		if beginsWithError := strings.HasPrefix(out.String(), "**Error:** "); beginsWithError != c.fails {
			t.Errorf("want an error at the beginning: %t\n%s", c.fails, &out)
		}
		namesTheFile := strings.Contains(out.String(), "shop.yaml:")
		if !namesTheFile || !strings.Contains(out.String(), c.want) {
			t.Errorf("%v\n%s\nwant %s", err, &out, c.want)
		}
	}
}

func TestStrictPlan(t *testing.T) {
	firstIngress, _, _ := strings.Cut(shop, "---")
	annotated := func(annotation string) string {
		return strings.Replace(firstIngress, "{name: shop, ", "{name: shop, annotations: {"+annotation+"}, ", 1)
	}
	held := annotated("external-dns.kubernetes.io/webhook-view: none") // there is no such view
	misspelled := annotated("external-dns.kubernetes.io/webhook-tll: 1m")
	strict := []string{"--strict"}
	for _, c := range []struct {
		manifests string
		flags     []string
		status    error
		summary   string
	}{
		{manifests: held, summary: "No record would change; 1 held.\n"},
		{manifests: held, flags: strict, status: plan.Unpublished, summary: "No record would change; 1 held.\n"},
		{manifests: shop, flags: strict, status: plan.Changes, summary: "2 to create.\n"},
		{manifests: misspelled, flags: strict, status: plan.Unpublished, summary: "1 to create; 1 with a setting that is ignored.\n"},
	} {
		got, err := runPlan(t, c.manifests, append([]string{"--config=" + tempFile(t, "views.yaml", hubConfig)}, c.flags...)...)
		if !errors.Is(err, c.status) || !strings.HasSuffix(got, c.summary) {
			t.Errorf("%v: got %v and\n%s", c.flags, err, got)
		}
	}
}

func TestPlanReportsInvalidInput(t *testing.T) {
	t.Setenv("CUSTOM_IP", "203.0.113.10")
	for _, c := range []struct {
		manifests string
		args      []string
		want      string // a part of the error
		planned   string // a name that is planned despite the error
	}{
		{manifests: shop, want: "--zone"},
		{manifests: shop, args: []string{"--zone=example.org", "--", "--rfc2136-create-ptr"}, want: "is called --create-ptr"},
		{
			manifests: shop,
			args:      []string{"--zone=example.org", "--diff=/nowhere", "--diff=/nowhere.yaml"},
			want:      "must be one configuration file",
		},
		{
			manifests: shop + "---\nkind: Ingress\nmetadata: {name: {{ .Release.Name }}}\n",
			args:      []string{"--zone=example.org"},
			want:      "helm template",
			planned:   "www.example.org",
		},
		{manifests: shop, args: []string{"--zone=example.org", "--", "--sauce=ingress"}, want: "sauce"},
		{manifests: shop, args: []string{"--zone=example.org", "--", "--registry=dynamodb"}, want: "registry"},
		{manifests: shop, args: []string{"--zone=example.org", "--diff=/nowhere.yaml"}, want: "--diff"},
		{manifests: shop, args: []string{"--zone=example.org", "--file=/nowhere"}, want: "/nowhere", planned: "www.example.org"},
	} {
		out, err := runPlan(t, c.manifests, c.args...)
		if err == nil || isExitStatus(err) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: %v, want an error with %q", c.args, err, c.want)
		}
		if !strings.Contains(out, c.planned) {
			t.Errorf("%q: want %s planned despite the error:\n%s", c.args, c.planned, out)
		}
	}
}

func TestPlanOfADryRun(t *testing.T) {
	t.Setenv("CUSTOM_IP", "203.0.113.10")
	got, err := runPlan(t, shop, "--zone=example.org", "--dry-run")
	if !errors.Is(err, plan.Changes) || !strings.HasSuffix(got, "2 to create.\n") {
		t.Errorf("got %v and\n%s", err, got)
	}
}

// The owner ID must not be guessed if the Deployment reads it from a Secret or a ConfigMap.
func TestPlanLikeADeploymentWithHiddenValues(t *testing.T) {
	t.Setenv("CUSTOM_IP", "203.0.113.10")
	for _, c := range []struct {
		container string
		flags     []string
		want      string // a part of the error
	}{
		{container: "args: [--source=ingress, --txt-owner-id=one]", want: ""},
		{container: "args: [--source=ingress, --txt-owner-id=$(ID)], env: [{name: ID, value: one}]", want: ""},
		{
			container: "args: [--source=ingress, --txt-owner-id=$(ID)], env: [{name: ID, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}]",
			want:      "--txt-owner-id",
		},
		{
			container: "args: [--source=ingress, --txt-owner-id=$(ID)], envFrom: [{configMapRef: {name: ids}}]",
			want:      "--txt-owner-id",
		},
		{
			container: "args: [--source=ingress], env: [{name: EXTERNAL_DNS_TXT_OWNER_ID, valueFrom: {configMapKeyRef: {name: ids, key: id}}}]",
			want:      "--txt-owner-id",
		},
		{
			container: "args: [--source=ingress, --txt-owner-id=$(ID)], envFrom: [{configMapRef: {name: ids}}]",
			flags:     []string{"--", "--txt-owner-id=one"},
			want:      "",
		},
		{container: "args: [--source=ingress, --pdns-api-key=$(KEY)], envFrom: [{secretRef: {name: pdns}}]", want: ""},
	} {
		deployment := fmt.Sprintf(`---
apiVersion: apps/v1
kind: Deployment
metadata: {name: external-dns}
spec:
  template:
    spec:
      containers:
        - {name: x, %s}
`, c.container)
		_, err := runPlan(t, shop+deployment, append([]string{"--zone=example.org", "--like=deployment/external-dns"}, c.flags...)...)
		if isExitStatus(err) {
			err = nil
		}
		if c.want == "" {
			if err != nil {
				t.Errorf("%s: %v", c.container, err)
			}
		} else if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want an error with %q", c.container, err, c.want)
		}
	}
}

// documentedFlag returns the flag that begins with start on a page of the docs, without its shell quotes.
// For example, the start --flag='a finds --flag='a b', and the result is --flag=a b.
func documentedFlag(t *testing.T, page, start string) string {
	t.Helper()
	text, err := os.ReadFile("../../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	_, rest, found := strings.Cut(string(text), start)
	rest, _, closed := strings.Cut(rest, "'")
	if !found || !closed {
		t.Fatalf("%s does not have %s", page, start)
	}
	return strings.Replace(start, "'", "", 1) + rest
}

// Objects annotated for bindy's scout are published as they are, with the flags of docs/migrate/other-programs.md.
func TestAnnotationsOfBindysScout(t *testing.T) {
	const services = `
apiVersion: v1
kind: Service
metadata:
  name: db
  namespace: shop
  annotations:
    bindy.firestoned.io/scout-enabled: "true"
    bindy.firestoned.io/zone: example.net
    bindy.firestoned.io/record-name: sql
    bindy.firestoned.io/ttl: "60"
    bindy.firestoned.io/ip: "192.0.2.1,192.0.2.2"
spec: {type: LoadBalancer, ports: [{port: 5432}]}
status: {loadBalancer: {ingress: [{ip: 10.1.2.3}]}}
---
apiVersion: v1
kind: Service
metadata: {name: mail, namespace: shop, annotations: {bindy.firestoned.io/scout-enabled: "true"}}
spec: {type: LoadBalancer, ports: [{port: 25}]}
status: {loadBalancer: {ingress: [{ip: 10.1.2.4}]}}
---
apiVersion: v1
kind: Service
metadata: {name: apex, namespace: shop, annotations: {bindy.firestoned.io/scout-enabled: "true", bindy.firestoned.io/record-name: "@"}}
spec: {type: LoadBalancer, ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: 10.1.2.5}]}}
---
apiVersion: v1
kind: Service
metadata: {name: hidden, namespace: shop}
spec: {type: LoadBalancer, ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: 10.1.2.6}]}}
`
	got, err := runPlan(t, services, "--zone=example.org,example.net", "-o=json",
		"--", "--source=service", "--txt-prefix=_owner-%{record_type}.",
		"--annotation-filter=bindy.firestoned.io/scout-enabled=true",
		documentedFlag(t, "migrate/other-programs.md", "--fqdn-template='{{$name := or"))
	if !errors.Is(err, plan.Changes) {
		t.Fatal(err)
	}
	var p preview.Plan
	if err := json.Unmarshal([]byte(got), &p); err != nil {
		t.Fatal(err)
	}
	published := map[string]string{}
	for _, n := range p.Views[0].Names {
		for _, r := range n.After {
			published[n.Host] += fmt.Sprint(r.Type, " ", r.TTL, r.Values)
		}
	}

	want := map[string]string{"sql.example.net": "A 300 [10.1.2.3]", "mail.example.org": "A 300 [10.1.2.4]", "example.org": "A 300 [10.1.2.5]"}
	if diff := cmp.Diff(want, published); diff != "" {
		t.Errorf("-want +got:\n%s\n%s", diff, got)
	}
}

// With the flag from docs/central-dns.md, a Node is published with its internal address.
func TestNodesWithTheirInternalAddress(t *testing.T) {
	flag := documentedFlag(t, "central-dns.md", "--fqdn-target-template='{{if eq .Kind \"Node\"}}")
	const node = "apiVersion: v1\nkind: Node\nmetadata: {name: n1}\n" +
		"status: {addresses: [{type: ExternalIP, address: 198.51.100.1}, {type: InternalIP, address: 10.0.0.1}]}\n"
	for address, flags := range map[string][]string{
		"198.51.100.1": {"--fqdn-template={{.Name}}.workload01.openmcp.cluster"},
		"10.0.0.1":     {flag},
	} {
		got, err := runPlan(t, node, append([]string{"--zone=workload01.openmcp.cluster", "--", "--source=node"}, flags...)...)
		if !errors.Is(err, plan.Changes) || !strings.Contains(got, "n1.workload01.openmcp.cluster") || !strings.Contains(got, address) {
			t.Errorf("%s: %v, want %s\n%s", flags, err, address, got)
		}
	}
}
