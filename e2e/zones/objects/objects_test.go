// Package objects tests the validation, defaults and kubectl output of DNSServer, DNSZone and DNSRecord on a real API server.
package objects

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

func resource(kind string) schema.GroupVersionResource {
	return schema.GroupVersionResource{Group: "dns.spokedns.io", Version: "v1alpha1", Resource: strings.ToLower(kind) + "s"}
}

func server(t *testing.T) *stack.APIServer {
	t.Helper()
	api, err := stack.ForTest(t).APIServer(t.Context(), stack.APIServerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	if err := api.ApplyCRDs(t.Context(), stack.ZoneControllerCRDs()); err != nil {
		t.Fatal(err)
	}
	return api
}

// dryRunCreate submits an object to the API server without storing it.
func dryRunCreate(ctx context.Context, d dynamic.Interface, kind, spec string) error {
	u := &unstructured.Unstructured{Object: map[string]any{}}
	if err := yaml.Unmarshal([]byte("spec:\n"+indent(spec)), &u.Object); err != nil {
		return fmt.Errorf("test: %w", err)
	}
	u.SetAPIVersion("dns.spokedns.io/v1alpha1")
	u.SetKind(kind)
	u.SetName("tried")
	made, err := d.Resource(resource(kind)).Namespace("default").Create(ctx, u, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	if err != nil {
		return err
	}
	// With this default status, kstatus and helm --wait treat the object as in progress until the controller has seen it.
	if status := fmt.Sprint(made.Object["status"]); status != "map[observedGeneration:0]" {
		return fmt.Errorf("its status is %s", status)
	}
	return nil
}

func indent(s string) string {
	return "  " + strings.ReplaceAll(strings.TrimSpace(s), "\n", "\n  ") + "\n"
}

// The API server accepts valid objects. Its error for an invalid one names the field, the value and the requirement.
func TestAPI(t *testing.T) {
	api := server(t)
	accepted, refused := 0, 0
	for kind, specs := range validSpecs() {
		for name, spec := range specs {
			accepted++
			t.Run("valid/"+kind+"/"+name, func(t *testing.T) {
				if err := dryRunCreate(t.Context(), api.Dynamic, kind, spec); err != nil {
					t.Errorf("%v\n%s", err, spec)
				}
			})
		}
	}

	for kind, cases := range invalidSpecs() {
		for name, c := range cases {
			refused++
			t.Run("invalid/"+kind+"/"+name, func(t *testing.T) {
				err := dryRunCreate(t.Context(), api.Dynamic, kind, c.spec)
				if !apierrors.IsInvalid(err) {
					t.Fatalf("%v, want it refused\n%s", err, c.spec)
				}
				for _, part := range c.wantErr {
					if !strings.Contains(err.Error(), part) {
						t.Errorf("error %v\ndoes not contain %q", err, part)
					}
				}
				if strings.Contains(err.Error(), "no such overload") || strings.Contains(err.Error(), "evaluation error") ||
					strings.Contains(err.Error(), "failed rule") {
					t.Errorf("the error exposes CEL internals: %v", err)
				}
			})
		}
	}

	t.Logf("%d valid and %d invalid objects", accepted, refused)
	if accepted < 30 || refused < 60 {
		t.Errorf("%d valid and %d invalid objects, want at least 30 and 60", accepted, refused)
	}

	t.Run("defaults", func(t *testing.T) { testDefaults(t, api) })
	t.Run("immutable", func(t *testing.T) { testImmutableFields(t, api) })
	t.Run("shown", func(t *testing.T) { testKubectlOutput(t, api) })
}

// Package content must accept every zone and record that the API server accepts.
func TestPackageContentAcceptsValidSpecs(t *testing.T) {
	for name, spec := range validSpecs()["DNSZone"] {
		z := decoded[v1alpha1.DNSZone](t, manifest("DNSZone", "main", spec))
		if z.Spec.TTL == 0 {
			z.Spec.TTL = 300 // the API server fills it in
		}
		if _, faults := content.Zone(z); len(faults) > 0 {
			t.Errorf("zone %s: %v", name, faults)
		}
	}

	z := decoded[v1alpha1.DNSZone](t, manifest("DNSZone", "main", validSpecs()["DNSZone"]["minimal"]+"ttl: 300"))
	for name, spec := range validSpecs()["DNSRecord"] {
		r := decoded[v1alpha1.DNSRecord](t, manifest("DNSRecord", "tried", spec))
		r.Spec.Zone = v1alpha1.ZoneReference{Name: "main"}
		records := []v1alpha1.DNSRecord{*r}
		if r.Spec.Type == "DS" { // a DS record needs a delegation
			ns := r.DeepCopy()
			ns.Name = "beside"
			ns.Spec.Type = "NS"
			ns.Spec.Values = []string{"ns1.example.net."}
			records = append(records, *ns)
		}
		_, faults := content.Records(z, records)
		for _, f := range faults {
			if f.Reason != v1alpha1.ReasonTooLarge { // valid values can be too large together
				t.Errorf("record %s: %v", name, f)
			}
		}
	}
}

func decoded[T any](t *testing.T, manifest string) *T {
	t.Helper()
	o := new(T)
	if err := yaml.UnmarshalStrict([]byte(manifest), o); err != nil {
		t.Fatal(err)
	}
	return o
}

func manifest(kind, name, spec string) string {
	return fmt.Sprintf("apiVersion: dns.spokedns.io/v1alpha1\nkind: %s\nmetadata: {name: %s, namespace: default}\nspec:\n%s",
		kind, name, indent(spec))
}

func testDefaults(t *testing.T, api *stack.APIServer) {
	if err := api.ApplyYAML(t.Context(), manifest("DNSZone", "least", validSpecs()["DNSZone"]["minimal"])); err != nil {
		t.Fatal(err)
	}
	u, err := api.Dynamic.Resource(resource("DNSZone")).Namespace("default").Get(t.Context(), "least", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(u.Object["spec"])
	want := "map[nameServers:[map[hostname:ns1.example.net]] orphanAfter:1h serverSelector:map[matchLabels:map[dns:main]] " +
		"soa:map[adminEmail:hostmaster@example.org primaryNS:ns1.example.net] " + // an existing zone keeps the times that are omitted
		"ttl:300 zoneName:example.org]"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func testImmutableFields(t *testing.T, api *stack.APIServer) {
	for _, c := range []struct{ kind, from, to, wantErr string }{
		{
			kind:    "DNSZone",
			from:    zone("example.org", "ns1.example.net"),
			to:      zone("example.com", "ns1.example.net"),
			wantErr: `"example.org" cannot become "example.com"`,
		},
		{
			kind:    "DNSServer",
			from:    "address: 10.0.0.53\nrole: Primary",
			to:      "address: 10.0.0.53\nrole: Secondary",
			wantErr: `"Primary" cannot become "Secondary"`,
		},
	} {
		if err := api.ApplyYAML(t.Context(), manifest(c.kind, "kept", c.from)); err != nil {
			t.Fatal(err)
		}
		err := api.ApplyYAML(t.Context(), manifest(c.kind, "kept", c.to))
		if err == nil || !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%v, want %q", err, c.wantErr)
		}
	}
}

// testKubectlOutput checks the columns, short names, category and field selectors.
func testKubectlOutput(t *testing.T, api *stack.APIServer) {
	for kind, spec := range map[string]string{
		"DNSServer": validSpecs()["DNSServer"]["minimal"],
		"DNSZone":   validSpecs()["DNSZone"]["minimal"],
		"DNSRecord": validSpecs()["DNSRecord"]["A"],
	} {
		if err := api.ApplyYAML(t.Context(), manifest(kind, "shown", spec)); err != nil {
			t.Fatal(err)
		}
	}

	const patchFlag = `--patch={"status":{"conditions":[
		{"type":"Degraded","status":"True","reason":"PrimariesDiffer","message":"look here","lastTransitionTime":"2026-01-01T00:00:00Z"},
		{"type":"Ready","status":"True","reason":"Serving","message":"all is well","lastTransitionTime":"2026-01-01T00:00:00Z"}]}}`
	if _, err := kubectl(t.Context(), api, "patch", "dnsz", "shown", "--subresource=status", "--type=merge", patchFlag); err != nil {
		t.Fatal(err)
	}

	for args, want := range map[string]string{
		"get dnsz -o wide":     "look here",
		"get dnssrv":           "NAME ADDRESS ROLE READY ZONES VERSION AGE",
		"get dnsz":             "NAME ZONE READY STATUS RECORDS SERIAL AGE",
		"get dnsrec":           "NAME NAME TYPE VALUES READY STATUS AGE",
		"get dnsrec -o wide":   "NAME NAME TYPE VALUES READY STATUS AGE TTL MESSAGE",
		"get spokedns -o name": "dnsserver.dns.spokedns.io/",
		"get dnsz --field-selector=spec.zoneName=a.b":     "No resources found",
		"get dnsrec --field-selector=spec.zone.name=main": "NAME NAME TYPE",
	} {
		// The API server updates its discovery data shortly after a CRD is created.
		showsText := func(ctx context.Context) error {
			out, err := kubectl(ctx, api, strings.Fields(args)...)
			if err == nil && !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
				err = fmt.Errorf("kubectl %s shows\n%s\nwant %s", args, out, want)
			}
			return err
		}
		if err := stack.Eventually(t.Context(), time.Minute, showsText); err != nil {
			t.Error(err)
		}
	}
}

func kubectl(ctx context.Context, api *stack.APIServer, args ...string) (string, error) {
	program, err := stack.Tool("kubectl")
	if err != nil {
		return "", err
	}
	out, err := exec.CommandContext(ctx, program, append([]string{"--kubeconfig=" + api.Kubeconfig}, args...)...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("kubectl %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return string(out), nil
}

func TestGeneratedFilesAreUpToDate(t *testing.T) {
	generator, err := stack.Tool("controller-gen")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), generator, "object", "crd", "paths=./zonecontroller/api/v1alpha1",
		"output:crd:dir="+dir, "output:object:dir="+dir)
	cmd.Dir = stack.Root()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	made, err := os.ReadDir(dir)
	if err != nil || len(made) != 4 {
		t.Fatalf("%v, %v: want three definitions and a Go file", made, err)
	}
	for _, file := range made {
		want, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(filepath.Join(stack.ZoneControllerCRDs(), file.Name()))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(got), string(want)); diff != "" {
			t.Errorf("%s is out of date; run make generate (-committed +generated):\n%s", file.Name(), diff)
		}
	}
}
