package charts_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// publicView is the key of the view public or default in the result of plannedNames.
const publicView = "public"

// everySource are the sources for all objects in testdata/public/objects.yaml.
func everySource() []string {
	return []string{"ingress", "service", "gateway-httproute", "traefik-proxy", "crd"}
}

// declaredPublic are the first labels of the names that the examples list as public, by source.
func declaredPublic() map[string][]string {
	return map[string][]string{
		"ingress": {"public-ingress"}, "service": {"public-service"}, "gateway-httproute": {"public-route"},
		"crd": {"public-endpoint", "public-text"},
	}
}

// The public view of each example has what its values list, and nothing else, with the example's sources and with all sources.
func TestExamplesPublishOnlyWhatIsDeclaredPublic(t *testing.T) {
	umbrella := chartDir(t, "spokedns")
	examples, err := filepath.Glob(filepath.Join(stack.Root(), "charts", "spokedns", "examples", "*.yaml"))
	if err != nil || len(examples) == 0 {
		t.Fatalf("%q, %v", examples, err)
	}
	for _, example := range examples {
		name := caseName(example)
		if !strings.Contains(readFile(t, example), " publish:") && name != "landscape-cluster" {
			continue
		}
		for label, args := range map[string][]string{
			"own sources": nil,
			"all sources": {"--set", "webhook.externalDNS.sources={" + strings.Join(everySource(), ",") + "}"},
		} {
			t.Run(name+"/"+label, func(t *testing.T) {
				r := render(t, umbrella, example, args...)
				config := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
				sources := sourcesOf(r)
				views := plannedNames(r, config, sources)
				switch name {
				case "landscape-cluster":
					checkOnlyInternal(t, views)
				case "quickstart": // it only lists Ingresses
					checkPublic(t, views[publicView], []string{"ingress"})
				default:
					checkPublic(t, views[publicView], sources)
				}

				internal, hasInternal := views["internal"]
				isInCloud := slices.Contains([]string{"aws", "azure", "google"}, strings.TrimPrefix(name, "hub-and-spoke-"))
				if isInCloud && !hasInternal {
					t.Error("no internal view")
				}
				if hasInternal && label == "all sources" {
					if name == "home-lab" { // Pi-hole cannot store the TXT record, so the variant with the same rules shows that it is requested
						r = render(t, umbrella, example+","+exampleFile("home-lab/unifi"), args...)
						internal = plannedNames(r, get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"], sources)["internal"]
					}
					checkInternal(t, internal)
				}
			})
		}
	}
}

// The public view of the base and of each overlay has what its values list, and nothing else.
func TestKustomizePublishesOnlyWhatIsDeclaredPublic(t *testing.T) {
	kubectl, err := stack.Tool("kubectl")
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(stack.Root(), "charts", "kustomize")
	overlays, err := filepath.Glob(filepath.Join(dir, "overlays", "*"))
	if err != nil || len(overlays) == 0 {
		t.Fatalf("%q, %v", overlays, err)
	}
	for _, at := range append(overlays, filepath.Join(dir, "base")) {
		t.Run(filepath.Base(at), func(t *testing.T) {
			out, err := exec.CommandContext(t.Context(), kubectl, "kustomize", at).CombinedOutput()
			if err != nil {
				t.Fatalf("%v:\n%s", err, out)
			}
			r := parsed(t, string(out))
			config := get[corev1.ConfigMap](r, "ConfigMap", "spokedns-webhook").Data["config.yaml"]
			checkPublic(t, plannedNames(r, config, sourcesOf(r))[publicView], sourcesOf(r))

			// Now with all sources. The configuration of the base names its sources, so the chart has to render it again.
			if filepath.Base(at) == "base" {
				r = render(t, chartDir(t, "webhook"), filepath.Join(dir, "values.yaml"),
					"--set", "externalDNS.sources={"+strings.Join(everySource(), ",")+"}")
				config = get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
			}
			checkPublic(t, plannedNames(r, config, everySource())[publicView], everySource())
		})
	}
}

// checkPublic compares the names of a public view with those that are declared public.
func checkPublic(t *testing.T, got, sources []string) {
	t.Helper()
	var want []string
	for _, source := range sources {
		want = append(want, declaredPublic()[source]...)
	}
	slices.Sort(want)
	if diff := cmp.Diff(want, got); diff != "" || len(want) == 0 {
		t.Errorf("the public view with sources %q (-want +got):\n%s", sources, diff)
	}
}

// checkOnlyInternal checks the views of a cluster that publishes nothing to the Internet.
func checkOnlyInternal(t *testing.T, views map[string][]string) {
	t.Helper()
	_, hasPublic := views[publicView]
	if hasPublic || !slices.Contains(views["internal"], "internal-route") {
		t.Errorf("want no public view, and routes in the internal one: %q", views)
	}
}

// checkInternal shows that external-dns requests the names that the public view drops.
func checkInternal(t *testing.T, got []string) {
	t.Helper()
	for _, name := range []string{
		"internal-route", "internal-ingress", "misspelled", "classless", "ingressroute", "internal-balancer", "internal-hostname",
		"internal-endpoint", "internal-text", "public-ingress", "public-route",
	} {
		if !slices.Contains(got, name) {
			t.Errorf("the internal view lacks %s: %q", name, got)
		}
	}
}

// flagsOfExternalDNS are the arguments of the release's external-dns.
func flagsOfExternalDNS(r release) []string {
	r.t.Helper()
	for _, d := range all[appsv1.Deployment](r, "Deployment") {
		for _, c := range d.Spec.Template.Spec.Containers {
			if c.Name == "external-dns" {
				return c.Args
			}
		}
	}
	r.t.Fatalf("no external-dns among %q", r.kinds())
	return nil
}

func sourcesOf(r release) (sources []string) {
	r.t.Helper()
	for _, arg := range flagsOfExternalDNS(r) {
		if source, ok := strings.CutPrefix(arg, "--source="); ok {
			sources = append(sources, source)
		}
	}
	return sources
}

// checkAndPlan runs --check and plan, and returns the plan as JSON. The plan has empty zones, so it uses no network.
func checkAndPlan(r release, config string, sources []string) []byte {
	t := r.t
	t.Helper()
	program := stack.WebhookProgram(t)
	configFlag := "--config=" + yamlFile(t, config)
	out, err := exec.CommandContext(t.Context(), program, "--check", configFlag).CombinedOutput()
	if err != nil || strings.Contains(string(out), ".rules[") {
		t.Errorf("--check: %v, want no warning about rules:\n%s", err, out)
	}

	// After "--" come the flags of the release's external-dns, with the given sources in place of its own.
	args := []string{"plan", configFlag, "--file=-", "--empty-zones", "--output=json", "--namespace=" + namespace, "--"}
	args = append(args, "--managed-record-types=TXT") // in addition to the chart's
	isSource := func(arg string) bool { return strings.HasPrefix(arg, "--source=") }
	args = append(args, slices.DeleteFunc(flagsOfExternalDNS(r), isSource)...)
	for _, source := range sources {
		args = append(args, "--source="+source)
	}
	cmd := exec.CommandContext(t.Context(), program, args...)
	var stderr bytes.Buffer
	cmd.Stdin = strings.NewReader(objectsFor(r, config))
	cmd.Stderr = &stderr
	out, err = cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != exitChangesPlanned {
		t.Fatalf("plan: %v, want exit status 2:\n%s%s", err, out, &stderr)
	}
	return out
}

// plannedNames returns the sorted first labels of the names that get records, by view: "shop" for shop.example.org.
func plannedNames(r release, config string, sources []string) map[string][]string {
	t := r.t
	t.Helper()
	out := checkAndPlan(r, config, sources)
	var plan struct {
		Views []struct {
			Name   string
			Public bool
			Names  []struct {
				Host  string
				After []json.RawMessage
			}
		}
	}
	if err := json.Unmarshal(out, &plan); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}

	views := map[string][]string{}
	for _, v := range plan.Views {
		if v.Name == "default" {
			v.Name = publicView
		}
		wantPublic := v.Name == publicView
		if v.Public != wantPublic {
			t.Errorf("view %s has addresses: public: %t", v.Name, v.Public)
		}
		var names []string
		for _, n := range v.Names {
			if len(n.After) > 0 {
				label, _, _ := strings.Cut(n.Host, ".")
				names = append(names, label)
			}
		}
		slices.Sort(names)
		views[v.Name] = names
	}
	return views
}

// objectsFor returns the manifests for a plan of testdata/public, in the zone of the configuration's first view.
func objectsFor(r release, config string) string {
	r.t.Helper()
	var file struct{ Views []struct{ Zones []string } }
	if err := yaml.Unmarshal([]byte(config), &file); err != nil {
		r.t.Fatal(err)
	}
	zone := "example.org"
	if zones := file.Views[0].Zones; len(zones) > 0 {
		zone = zones[0]
	}
	return objectsIn(r, "public", zone)
}

// objectsIn returns the manifests for a plan: the objects in a folder of testdata with their hosts moved to the zone, the ConfigMap with
// the site's address, and the release's DNSZones.
func objectsIn(r release, folder, zone string) string {
	r.t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", folder, "objects.yaml"))
	if err != nil {
		r.t.Fatal(err)
	}
	objects := strings.ReplaceAll(string(text), "example.org", zone)

	more := []any{siteAddress(r.t)}
	for _, u := range r.objects {
		if u.GetKind() == "DNSZone" {
			more = append(more, u.Object)
		}
	}
	documents := []string{objects}
	for _, object := range more {
		document, err := yaml.Marshal(object)
		if err != nil {
			r.t.Fatal(err)
		}
		documents = append(documents, string(document))
	}
	return strings.Join(documents, "---\n")
}

// siteAddress is the ConfigMap of an ipcontroller that has just confirmed an address.
func siteAddress(t *testing.T) *corev1.ConfigMap {
	t.Helper()
	now := time.Now().UTC().Truncate(time.Second)
	cm, err := wanip.Encode(wanip.State{
		IPv4: wanip.Finding{
			Status: wanip.Static, Addr: netip.MustParseAddr("93.184.215.14"), DetectedAt: now, VerifiedAt: now, ChangedAt: now,
		},
		WrittenAt: now, Sequence: 1, Leader: wanip.Leader{Holder: "test"},
	})
	if err != nil {
		t.Fatal(err)
	}
	cm.APIVersion = "v1"
	cm.Kind = "ConfigMap"
	cm.Namespace = namespace
	cm.Name = "spokedns-wan-ip"
	return cm
}
