package cli

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// The documented exit statuses of plan.
const (
	exitUnchanged   commandline.ExitStatus = 0
	exitError       commandline.ExitStatus = 1
	exitChanges     commandline.ExitStatus = 2
	exitUnpublished commandline.ExitStatus = 3
)

// noStdin is the standard input of a plan that gets no manifests there.
const noStdin = ""

const absentMark = "!"

// absent marks a text for wantPlan that the output must not contain.
func absent(text string) string { return absentMark + text }

// wantPlan runs plan, and checks its exit status and that its output, including the error, contains the texts.
func wantPlan(t *testing.T, stdin string, args []string, status commandline.ExitStatus, texts ...string) {
	t.Helper()
	var out bytes.Buffer
	err := run(t.Context(), testVersion, append([]string{"plan"}, args...), strings.NewReader(stdin), &out, &out)
	var got commandline.ExitStatus
	if err != nil && !errors.As(err, &got) {
		got = exitError
		fmt.Fprintln(&out, "webhook:", err)
	}
	if got != status {
		t.Errorf("%q: exit status %d, want %d:\n%s", args, got, status, &out)
	}
	for _, text := range texts {
		if unwanted, mustBeAbsent := strings.CutPrefix(text, absentMark); mustBeAbsent {
			if strings.Contains(out.String(), unwanted) {
				t.Errorf("%q: want no %s:\n%s", args, unwanted, &out)
			}
		} else if !strings.Contains(out.String(), text) {
			t.Errorf("%q: want %s:\n%s", args, text, &out)
		}
	}
}

// plan compares the configuration and manifests of a pull request with the old ones. hubConfig publishes the zone example.org with the
// address 203.0.113.10. The manifests in shop request two names in that zone, and one in example.net.
func TestPlanOfChangedManifestsAndConfiguration(t *testing.T) {
	changed := func(from, to string) string { return strings.ReplaceAll(hubConfig, from, to) }
	onlyPublic := strings.Replace(shop, "{name: shop, ", "{name: shop, annotations: {external-dns.kubernetes.io/webhook-view: public}, ", 1)
	const inside = "views:\n  - {name: inside, zones: [example.org], backend: {memory: {}}}\n"
	for name, c := range map[string]struct {
		oldConfig, config, oldManifests, manifests string
		status                                     commandline.ExitStatus
		want                                       []string
	}{
		"no change": {
			oldConfig:    hubConfig,
			config:       hubConfig,
			oldManifests: shop,
			manifests:    shop,
			status:       exitUnchanged,
			want:         []string{"Nothing to do; 2 unchanged."},
		},
		"new hub address": {
			oldConfig:    hubConfig,
			config:       changed("203.0.113.10", "203.0.113.20"),
			oldManifests: shop,
			manifests:    shop,
			status:       exitChanges,
			want:         []string{"203.0.113.10 → 203.0.113.20", "2 to change."},
		},
		"added view": {
			oldConfig:    hubConfig,
			config:       changed("views:\n", inside),
			oldManifests: shop,
			manifests:    shop,
			status:       exitChanges,
			want:         []string{"2 to create; 2 unchanged."},
		},
		"removed view": {
			oldConfig:    changed("views:\n", inside),
			config:       hubConfig,
			oldManifests: shop,
			manifests:    shop,
			status:       exitUnchanged,
			want:         []string{"view inside: its records there are not"},
		},
		"one more zone": {
			oldConfig:    hubConfig,
			config:       changed("[example.org]", "[example.org, example.net]"),
			oldManifests: shop,
			manifests:    shop,
			status:       exitChanges,
			want:         []string{"1 to create; 2 unchanged."},
		},
		"first config": {
			oldConfig:    "",
			config:       hubConfig,
			oldManifests: shop,
			manifests:    shop,
			status:       exitChanges,
			want:         []string{"all names are planned as new", "2 to create."},
		},
		"invalid config": {
			oldConfig:    hubConfig,
			config:       changed("rewrite", "rewrit"),
			oldManifests: shop,
			manifests:    shop,
			status:       exitError,
			want:         []string{"**Error:** ", absent("Nothing to do")},
		},
		"configuration and manifests": {
			oldConfig:    hubConfig,
			config:       changed("203.0.113.10", "203.0.113.20"),
			oldManifests: shop,
			manifests:    strings.ReplaceAll(shop, "www.", "web."),
			status:       exitChanges,
			want:         []string{"1 to create, 1 to change, 1 to delete."},
		},
		"a held name": { // the annotation names a view that no longer exists
			oldConfig:    hubConfig,
			config:       changed("name: public", "name: outside"),
			oldManifests: onlyPublic,
			manifests:    onlyPublic,
			status:       exitChanges,
			want:         []string{"1 held", absent("to delete")},
		},
	} {
		t.Run(name, func(t *testing.T) {
			wantPlan(t, c.manifests, []string{
				"-f", "-", "-o=markdown", "--config=" + tempFile(t, "views.yaml", c.config),
				"--diff=" + tempFile(t, "old,views.yaml", c.oldConfig), "--diff=" + tempFile(t, "old.yaml", c.oldManifests),
			}, c.status, c.want...)
		})
	}
}

func TestPlanOfEmptyAndInvalidInput(t *testing.T) {
	config := "--config=" + tempFile(t, "views.yaml", hubConfig)
	old := filepath.Dir(tempFile(t, "shop.yaml", shop))
	invalid := tempFile(t, "renamed.yaml", strings.Replace(shop, "www.example.org", "WWW.example.org", 1)) // hosts must be in lower case

	// Empty input is valid, but gets a note.
	const note = "failed helm template"
	wantPlan(t, noStdin, []string{config, "-f", t.TempDir()}, exitUnchanged, note)
	onlyComment := tempFile(t, "a.yaml", "# kind: Ingress\n")
	wantPlan(t, noStdin, []string{config, "-f", onlyComment}, exitUnchanged, note)
	wantPlan(t, noStdin, []string{config, "-f", "-", "--diff", old}, exitChanges, note, "2 to delete.")

	// Input that cannot be used is an error, and deletes nothing.
	folderWithoutManifests := filepath.Dir(tempFile(t, "values.yaml", "a: b\n"))
	wantPlan(t, noStdin, []string{config, "-f", folderWithoutManifests}, exitError, "only other files", absent("Nothing to do"))
	wantPlan(t, noStdin, []string{config, "-f", "/nowhere", "--diff", old}, exitError,
		"incomplete", absent("Nothing to do"), absent("to delete"))
	wantPlan(t, noStdin, []string{config, "-f", filepath.Dir(invalid), "--diff", old}, exitError, "incomplete", "1 held", absent("to delete"))
	wantPlan(t, noStdin, []string{config, "-f", invalid, "-o=json"}, exitError, `"errors": [`, `"notes": [`)
	const withoutAPIVersion = "kind: Ingress\n"
	wantPlan(t, withoutAPIVersion, []string{config, "-f", "-"}, exitError, "no apiVersion", absent("no Kubernetes object"))

	// A mistake in the old manifests is no error.
	invalidOld := filepath.Dir(tempFile(t, "a.yaml", withoutAPIVersion))
	wantPlan(t, noStdin, []string{config, "-f", t.TempDir(), "--diff", invalidOld}, exitUnchanged, absent("Nothing to do"))
}

func TestReasonsInAPlan(t *testing.T) {
	args := []string{"--config=" + tempFile(t, "views.yaml", hubConfig), "-f", "-", "--strict"}
	annotated := func(annotation string) string {
		return strings.Replace(shop, "{name: shop, ", "{name: shop, annotations: {external-dns.kubernetes.io/"+annotation+"}, ", 1)
	}
	wantPlan(t, annotated("ttl: abc"), args, exitUnpublished, `ttl is "abc": must be`, "1 with a setting that is ignored")
	wantPlan(t, annotated("ttl: 5m"), args, exitChanges, absent("ignored"))
	wantPlan(t, annotated("webhook-view: none"), args, exitUnpublished, "held: ingress/shop/shop: ", absent("for ingress/shop/shop"))

	const hostInARecord = `apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: e}
spec:
  endpoints:
    - {dnsName: e.example.org, recordType: A, targets: [lb.example.net]}
`
	wantPlan(t, hostInARecord, args, exitUnpublished,
		"use a CNAME record", "1 rejected", absent("Skipping endpoint"), absent("Check its status"))

	// The change removes more names than may be deleted at once.
	const numberedIngress = `---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: m%[1]d}
spec:
  rules: [{host: m%[1]d.example.org}]
`
	var many strings.Builder
	for i := range 60 {
		fmt.Fprintf(&many, numberedIngress, i)
	}
	old := tempFile(t, "old.yaml", shop+many.String())
	wantPlan(t, shop, append(args, "--diff="+old), exitUnpublished, "60 would fail", absent("level=ERROR"))
}
