package main

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/release/checkout"
	"github.com/spokedns/spokedns/release/images"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func valuesFiles(t *testing.T, texts ...string) (files []string) {
	t.Helper()
	for _, text := range texts {
		file := filepath.Join(t.TempDir(), "values.yaml")
		must(t, os.WriteFile(file, []byte(text), 0o600))
		files = append(files, file)
	}
	return files
}

func TestValuesDecideWhichImagesAndCRDsAreNeeded(t *testing.T) {
	const registry = "127.0.0.1:5000/dns"
	root, charts := checkout.Root(), t.TempDir()
	t.Setenv("PATH", filepath.Join(root, ".tools")+":"+os.Getenv("PATH"))
	must(t, os.CopyFS(charts, os.DirFS(filepath.Join(root, "charts"))))
	source, err := images.SourceOf(t.Context(), root, os.Getenv)
	must(t, err)
	for _, c := range []struct {
		example, addition, programs string
		crds                        int
	}{
		{example: "quickstart", programs: "webhook", crds: 1},
		{example: "quickstart", addition: "webhook: {image: {tag: " + source.Release + "-mine}}", crds: 1},
		{example: "quickstart", addition: "webhook: {image: {repository: " + registry + "/webhook-mirror}}", crds: 1},
		{example: "quickstart", addition: "webhook: {image: {digest: 'sha256:" + strings.Repeat("0", 64) + "'}}", crds: 1},
		{example: "changing-address", programs: "ipcontroller webhook", crds: 1},
		{example: "zones-as-objects", programs: "zonecontroller", crds: 3},
		{example: "landscape-center", addition: "install: {corednsconfig: false}", programs: "corednsconfig"}, // for the central DNS
		{example: "landscape-center", programs: "corednsconfig webhook", crds: 1},                             // for joining clusters
	} {
		r := release{cluster: cluster{namespace: "dns"}, name: "dns", chart: filepath.Join(charts, "spokedns")}
		r.values.registry = registry
		r.values.files = append([]string{filepath.Join(r.chart, "examples", c.example+".yaml")}, valuesFiles(t, c.addition)...)
		rendered, err := r.render(t.Context())
		must(t, err)
		programs := rendered.programs(registry, source.Release)
		if crds := strings.Count(rendered.crds(), "\nkind: "); strings.Join(programs, " ") != c.programs || crds != c.crds {
			t.Errorf("%+v: got %q and %d CRDs", c, programs, crds)
		}
		if isWebhook := c.example == "quickstart" || c.example == "changing-address"; areOptional(rendered.crds()) != isWebhook {
			t.Errorf("%+v: only the webhook works without its CRD", c)
		}

		r.values.files = append(valuesFiles(t, tagValues(programs, "new")), r.values.files...)
		rendered, err = r.render(t.Context())
		must(t, err)
		for _, program := range programs {
			if strings.Contains(string(rendered), "/"+program+":"+source.Release) || strings.Contains(string(rendered), "tag: "+source.Release) {
				t.Errorf("%+v: %s still has the default tag", c, program)
			}
		}
	}
}

func TestDoctorTestsThePermissionToWriteInANewImage(t *testing.T) {
	for built, want := range map[string]bool{"ipcontroller webhook": true, "ipcontroller": false} {
		if args := (release{}).doctorArgs("pod", strings.Fields(built)); slices.Contains(args, "--try-write") != want {
			t.Errorf("with the images %s: got %q", built, args)
		}
	}
}

func TestEachProgramCanGetATag(t *testing.T) {
	want, err := images.Programs(checkout.Root())
	if got := slices.Sorted(maps.Keys(tagKeys())); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, want %q: %v", got, want, err)
	}
}

func TestTheLastRegistryApplies(t *testing.T) {
	const first, second = "global: {spokednsRegistry: first.test/dns}", "\ufeffglobal:\r\n  spokednsRegistry: second.test/dns/\r\n"
	var manyKeys strings.Builder
	for i := range 100_000 {
		fmt.Fprintf(&manyKeys, "key%d: 1\n", i)
	}
	for _, c := range []struct {
		given string
		files []string
		want  string
	}{
		{"", []string{first, second, "webhook: {}"}, "second.test/dns <nil>"},
		{"given.test", []string{first}, "given.test <nil>"},
		{"", []string{""}, images.Registry + " <nil>"},
		{"", []string{"global: {spokednsRegistry: " + images.Registry + "}"}, images.Registry + " <nil>"},
		{"https://given.test", []string{first}, "without https://"},
		{"", []string{first + "\nwebhook: {config: {}, config: {}}"}, `line 2: mapping key "config" already defined`},
		{"", []string{first + "\nwebhook: &a {replicas: 1}\nipcontroller: {<<: *a, replicas: 2}"}, "first.test/dns <nil>"},
		{"", []string{"a: b: c"}, "values.yaml: "},
		{"", []string{"a: &a {spokednsRegistry: alias.test}\nglobal: {<<: *a}"}, "alias.test <nil>"},
		{"", []string{"a: &a [*a]"}, "contains itself"},
		{"", []string{manyKeys.String() + first}, "first.test/dns <nil>"},
	} {
		values, err := readValues(valuesFiles(t, c.files...), c.given)
		if got := fmt.Sprintln(values.registry, err); !strings.Contains(got, c.want) {
			t.Errorf("%.200q: got %s, want %s", c.files, got, c.want)
		}
	}
}

func TestTheOutputOfHooksIsUnquoted(t *testing.T) {
	const other = "level=WARN msg=\"upgrade failed\" name=dns\nError: no\n"
	var out strings.Builder
	must(t, copyUnquoted(&out, strings.NewReader(`level=INFO msg="zone \"a\"\n  ^"`+"\n"+other)))
	if want := "zone \"a\"\n  ^\n" + other; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

func TestControlCharactersOfHooksAndEventsStayText(t *testing.T) {
	var out strings.Builder
	must(t, copyUnquoted(&out, strings.NewReader(`level=INFO msg="a\x1b[2J"`)))
	copyEvents(&out, strings.NewReader(`{"involvedObject": {"kind": "Pod", "name": "a"}, "message": "b\u001b[2J\nc"} {"message": "d"}`))
	if want := "a [2J\nPod a: b [2J c\n : d\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

// script gives the program a terminal. After a yes, the program continues until it finds that the cluster does not respond.
func TestAPersonMustConfirmTheCurrentContext(t *testing.T) {
	program := filepath.Join(t.TempDir(), "deploy")
	must(t, exec.CommandContext(t.Context(), "go", "build", "-o", program, ".").Run())
	files := valuesFiles(t, "global: {spokednsRegistry: '127.0.0.1:1'}", `current-context: production
contexts: [{name: production, context: {cluster: a}}]
clusters: [{name: a, cluster: {server: "http://127.0.0.1:1"}}]`)
	t.Setenv("KUBECONFIG", files[1])
	t.Setenv("PATH", filepath.Join(checkout.Root(), ".tools")+":"+os.Getenv("PATH"))
	for answer, want := range map[string]string{"\n": "nothing was changed", "kubectl get pods\n": "nothing was changed", "Y\n": "ARCH="} {
		cmd := exec.CommandContext(t.Context(), "script", "--quiet", "--return", "--command", program+" "+files[0], os.DevNull)
		cmd.Stdin = strings.NewReader(answer)
		out, err := cmd.CombinedOutput()
		if err == nil || !strings.Contains(string(out), "cluster production") || !strings.Contains(string(out), want) {
			t.Errorf("after %q, want %q: %v\n%s", answer, want, err, out)
		}
	}
}
