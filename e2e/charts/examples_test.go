package charts_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
)

// answers are the records of a view for testdata/examples/objects.yaml, by the name in the zone: "A 203.0.113.10, AAAA 2001:db8::10".
type answers map[string]string

// views are the answers of each view, by its name.
type views map[string]answers

// example is what a file in charts/spokedns/examples publishes.
type example struct {
	base string // the file to which this one is added; "": it is installed alone
	zone string // default: example.org
	want views  // nil: the file does not install the webhook
}

// expectedAnswers has a row for each values file in charts/spokedns/examples. Write a row from the file's comment and the manual, and not
// from the output of the test.
func expectedAnswers() map[string]example {
	const (
		hub  = "A 203.0.113.10"
		site = "A 93.184.215.14" // see siteAddress
	)
	// These names are NAME.NAMESPACE. The last one is that of the release's own Service, whose address the plan assumes.
	loadBalancers := answers{"mqtt.apps": "A 10.1.0.7", "db.apps": "A 10.1.0.8", "edge-webhook-dns.dns": "A 10.0.0.1"}
	rows := map[string]example{
		"bind-on-premises": {want: views{"default": publicAt(hub + ", AAAA 2001:db8::10")}},
		"changing-address": {zone: "home.example.org", want: views{"default": publicAt(site)}},
		"duckdns":          {},
		"dynamic-dns":      {want: views{"default": everythingAt(site).without("payroll").with(answers{"home": site})}},
		"home-lab": { // Pi-hole has no wildcards, MX or TXT records
			want: views{"default": publicAt(site), "internal": ownAddresses().without("*.preview", foreignMX, "_dmarc")},
		},
		"home-lab/adguard": {base: "home-lab", want: views{"default": publicAt(site), "internal": ownAddresses()}},
		"home-lab/unifi":   {base: "home-lab", want: views{"default": publicAt(site), "internal": ownAddresses()}},
		"k8s-gateway": { // like k8s_gateway, it does not read external-dns.kubernetes.io/hostname
			want: views{"default": ownAddresses().without("status", "mqtt", "db").with(loadBalancers)},
		},
		"landscape-center":  {},
		"landscape-openmcp": {},
		"landscape-cluster": { // it only reads Services of the type LoadBalancer
			zone: "workload01.openmcp.cluster", want: views{"internal": ownAddresses().without("status", foreignMX)},
		},
		"nothing-yet": {want: views{"public": publicAt(hub), "internal": ownAddresses()}},
		"own-names": { // it only reads Services of the type LoadBalancer
			want: views{"default": ownAddresses().without("status").with(loadBalancers)},
		},
		"own-names-and-public": {
			want: views{"default": publicAt(hub), "internal": ownAddresses()},
		},
		"quickstart": {want: views{"default": answers{"shop": hub}}},
		"powerdns":   {want: views{"default": publicAt(hub)}},
		"split-horizon": { // without wildcardLabel, the backend etcd has no wildcards
			want: views{"default": publicAt(hub), "internal": ownAddresses().without(foreignMX, "*.preview")},
		},
		"spoke":            {want: views{"default": everythingAt(hub)}},
		"zones-as-objects": {},
	}

	for _, service := range []string{"aws", "azure", "bind", "google"} {
		spokeAt := func(firewall string) views {
			if service == "bind" {
				return views{"default": publicAt(firewall)}
			}
			return views{"default": publicAt(firewall), "internal": ownAddresses()}
		}
		base, environments := "hub-and-spoke-"+service, "environments/"+service
		rows[base] = example{want: spokeAt(hub)}
		rows[environments+"/development"] = example{base: base, zone: "dev.example.org", want: spokeAt("A 203.0.113.11")}
		rows[environments+"/staging"] = example{base: base, zone: "staging.example.org", want: spokeAt("A 203.0.113.12")}
		rows[environments+"/production"] = example{base: base, want: spokeAt(hub)}
	}
	return rows
}

// foreignMX is the name whose MX record points to another zone. The backend etcd cannot store that.
const foreignMX = "@"

// otherServices are the records that no view may change.
func otherServices() answers {
	return answers{
		foreignMX:       "MX 10 mx.example.net",
		"_dmarc":        "TXT v=DMARC1; p=reject",
		"s1._domainkey": "CNAME s1._domainkey.example.net",
		"autodiscover":  "CNAME autodiscover.example.net",
		"files":         "A 198.51.100.9",
		"status":        "CNAME status.example.net",
	}
}

// publicAt returns the answers of a view that has only the objects that are declared public, with this address.
func publicAt(address string) answers {
	return otherServices().with(answers{"shop": address, "blog": address, "mqtt": address})
}

// everythingAt returns the answers with customIP and without publish, in which only the class nginx-internal keeps its own address.
func everythingAt(address string) answers {
	return publicAt(address).with(answers{"*.preview": address, "wiki": address, "db": address, "payroll": "A 10.1.0.6"})
}

// ownAddresses returns the answers of a view that has all objects with their own addresses.
func ownAddresses() answers {
	return otherServices().with(answers{
		"shop": "A 10.1.0.5", "*.preview": "A 10.1.0.5", "payroll": "A 10.1.0.6", "mqtt": "A 10.1.0.7", "db": "A 10.1.0.8",
		"blog": "A 10.1.0.20", "wiki": "A 10.1.0.21",
	})
}

func (a answers) with(more answers) answers {
	a = maps.Clone(a)
	maps.Copy(a, more)
	return a
}

func (a answers) without(names ...string) answers {
	a = maps.Clone(a)
	maps.DeleteFunc(a, func(name, _ string) bool { return slices.Contains(names, name) })
	return a
}

// exampleNames returns the values files in charts/spokedns/examples, without their extension.
func exampleNames(t *testing.T) (files []string) {
	t.Helper()
	dir := os.DirFS(filepath.Join(stack.Root(), "charts", "spokedns", "examples"))
	err := fs.WalkDir(dir, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(dir, path)
		if !bytes.Contains(text, []byte("\nkind: ")) { // a manifest has no values
			files = append(files, strings.TrimSuffix(path, ".yaml"))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(files)
	return files
}

func TestEveryExampleHasExpectedAnswers(t *testing.T) {
	if diff := gocmp.Diff(exampleNames(t), slices.Sorted(maps.Keys(expectedAnswers()))); diff != "" {
		t.Errorf("each example must have a row in expectedAnswers (-files +rows):\n%s", diff)
	}
}

// Each example is planned as the whole release, with the sources and record types that the chart's page tells users to add.
func TestExamplesGiveTheExpectedAnswers(t *testing.T) {
	dir := chartDir(t, "spokedns")
	for file, e := range expectedAnswers() {
		t.Run(file, func(t *testing.T) {
			values := exampleFile(file)
			checkViewsAreByName(t, values)
			if e.base != "" {
				values = exampleFile(e.base) + "," + values
			}
			text, err := manifest(t, dir, values, "--set", "webhook.externalDNS.sources={ingress,service,gateway-httproute,crd}",
				"--set", "webhook.externalDNS.managedRecordTypes={A,AAAA,CNAME,MX,TXT}")
			if err != nil {
				t.Fatal(err)
			}
			var got views
			if slices.Contains(parsed(t, text).kinds(), "ConfigMap edge-webhook") {
				got = plannedAnswers(t, text, cmp.Or(e.zone, "example.org"))
			}
			if diff := gocmp.Diff(e.want, got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

// checkViewsAreByName rejects a list of views, which a second values file would replace with all its rules.
func checkViewsAreByName(t *testing.T, file string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if listOfViews.Match(text) {
		t.Error("views is a list; must be a map by name")
	}
}

var listOfViews = regexp.MustCompile(`\bviews:(?:\s|#.*)*[-\[]`)

// plannedAnswers returns what a rendered release publishes for the objects, which are moved to the zone.
func plannedAnswers(t *testing.T, rendered, zone string) views {
	t.Helper()
	all, warnings := planAnswers(t, zone, objectsIn(parsed(t, rendered), "examples", zone), "--like="+yamlFile(t, rendered))
	for _, warning := range warnings {
		if strings.Contains(warning, "views[") {
			t.Errorf("a warning about the configuration: %s", warning)
		}
	}
	return all
}

// planAnswers returns the answers after a plan of manifests, and its warnings.
func planAnswers(t *testing.T, zone, manifests string, flags ...string) (_ views, warnings []string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), stack.WebhookProgram(t), append([]string{"plan", "--file=-", "--output=json"}, flags...)...)
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(manifests), &stderr
	out, _ := cmd.Output() // a plan with changes has exit status 2
	var plan struct {
		Warnings []string
		Views    []struct {
			Name  string
			Names []struct {
				Host  string
				After []struct {
					Type   string
					Values []string
				}
			}
		}
	}
	if err := json.Unmarshal(out, &plan); err != nil {
		t.Fatalf("exit status %d, %v:\n%s%s", cmd.ProcessState.ExitCode(), err, out, &stderr)
	}
	all := views{}
	for _, v := range plan.Views {
		all[v.Name] = answers{}
		for _, n := range v.Names {
			var records []string
			for _, set := range n.After {
				records = append(records, set.Type+" "+strings.Join(set.Values, " "))
			}
			if len(records) > 0 {
				name := strings.TrimSuffix(strings.TrimSuffix(n.Host, zone), ".")
				all[v.Name][cmp.Or(name, "@")] = strings.Join(records, ", ")
			}
		}
	}
	return all, plan.Warnings
}

// The founding use has no publish, and takes the same files for its environments.
func TestTheEnvironmentsFitOneZoneForAllNames(t *testing.T) {
	for environment, want := range map[string]struct{ zone, firewall string }{
		"development": {"dev.example.org", "A 203.0.113.11"}, "staging": {"staging.example.org", "A 203.0.113.12"},
		"production": {"example.org", "A 203.0.113.10"},
	} {
		sources := valuesFile(t, "webhook: {externalDNS: {sources: [ingress, service, gateway-httproute, crd],\n"+
			"  managedRecordTypes: [A, CNAME, MX, TXT]}}")
		got, _ := planAnswers(t, want.zone, objectsIn(release{t: t}, "examples", want.zone), "--values="+exampleFile("spoke"),
			"--values="+exampleFile("environments/azure/"+environment), "--values="+sources)
		if diff := gocmp.Diff(views{"default": everythingAt(want.firewall)}, got); diff != "" {
			t.Errorf("%s: -want +got:\n%s", environment, diff)
		}
	}
}

// With its own sources, the home lab publishes the DNSEndpoint that its guide offers, and only at home.
func TestTheHomeLabPublishesANAS(t *testing.T) {
	const nas = `{apiVersion: externaldns.k8s.io/v1alpha1, kind: DNSEndpoint, metadata: {name: nas},
  spec: {endpoints: [{dnsName: nas.example.org, recordType: A, targets: [192.168.1.20]}]}}`
	got, _ := planAnswers(t, "example.org", nas, "--values="+exampleFile("home-lab"))
	if diff := gocmp.Diff(views{"default": {}, "internal": {"nas": "A 192.168.1.20"}}, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}
