package main

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/internal/commandline"
)

// The documented exit statuses of plan.
const (
	exitUnchanged   commandline.ExitStatus = 0
	exitError       commandline.ExitStatus = 1
	exitChanges     commandline.ExitStatus = 2
	exitUnpublished commandline.ExitStatus = 3
)

// wantPlan runs plan, and checks its exit status and what it prints, including the error. Texts after ! must be absent.
func wantPlan(t *testing.T, stdin string, args []string, status commandline.ExitStatus, texts ...string) {
	t.Helper()
	var out bytes.Buffer
	err := run(t.Context(), append([]string{"plan"}, args...), strings.NewReader(stdin), &out, &out)
	var got commandline.ExitStatus
	if err != nil && !errors.As(err, &got) {
		got = exitError
		fmt.Fprintln(&out, "webhook:", err)
	}
	if got != status {
		t.Errorf("%q: exit status %d, want %d:\n%s", args, got, status, &out)
	}
	for _, text := range texts {
		if unwanted, mustBeAbsent := strings.CutPrefix(text, "!"); mustBeAbsent {
			if strings.Contains(out.String(), unwanted) {
				t.Errorf("%q: want no %s:\n%s", args, unwanted, &out)
			}
		} else if !strings.Contains(out.String(), text) {
			t.Errorf("%q: want %s:\n%s", args, text, &out)
		}
	}
}

func TestPlanOfChangedManifestsAndConfiguration(t *testing.T) {
	changed := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(hubConfig) }
	onlyPublic := strings.Replace(shop, "{name: shop, ", "{name: shop, annotations: {external-dns.kubernetes.io/webhook-view: public}, ", 1)
	const inside = "views:\n  - {name: inside, zones: [example.org], backend: {memory: {}}}\n"
	for name, c := range map[string]struct {
		oldConfig, config, old, manifests string
		status                            commandline.ExitStatus
		want                              []string
	}{
		"no change": {
			oldConfig: hubConfig,
			config:    hubConfig,
			old:       shop,
			manifests: shop,
			status:    exitUnchanged,
			want:      []string{"Nothing to do; 2 unchanged."},
		},
		"new hub address": {
			oldConfig: hubConfig,
			config:    changed(".10", ".20"),
			old:       shop,
			manifests: shop,
			status:    exitChanges,
			want:      []string{"203.0.113.10 → 203.0.113.20", "2 to change."},
		},
		"added view": {
			oldConfig: hubConfig,
			config:    changed("views:\n", inside),
			old:       shop,
			manifests: shop,
			status:    exitChanges,
			want:      []string{"2 to create; 2 unchanged."},
		},
		"removed view": {
			oldConfig: changed("views:\n", inside),
			config:    hubConfig,
			old:       shop,
			manifests: shop,
			status:    exitUnchanged,
			want:      []string{"view inside: its records there are not"},
		},
		"one more zone": {
			oldConfig: hubConfig,
			config:    changed(".org]", ".org, example.net]"),
			old:       shop,
			manifests: shop,
			status:    exitChanges,
			want:      []string{"1 to create; 2 unchanged."},
		},
		"first config": {
			oldConfig: "",
			config:    hubConfig,
			old:       shop,
			manifests: shop,
			status:    exitChanges,
			want:      []string{"all names are planned as new", "2 to create."},
		},
		"invalid config": {
			oldConfig: hubConfig,
			config:    changed("rewrite", "rewrit"),
			old:       shop,
			manifests: shop,
			status:    exitError,
			want:      []string{"**Error:** ", "!Nothing to do"},
		},
		"configuration and manifests": {
			oldConfig: hubConfig,
			config:    changed(".10", ".20"),
			old:       shop,
			manifests: strings.ReplaceAll(shop, "www.", "web."),
			status:    exitChanges,
			want:      []string{"1 to create, 1 to change, 1 to delete."},
		},
		"a held name": {
			oldConfig: hubConfig,
			config:    changed("name: public", "name: outside"),
			old:       onlyPublic,
			manifests: onlyPublic,
			status:    exitChanges,
			want:      []string{"1 held", "!to delete"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			wantPlan(t, c.manifests, []string{
				"-f", "-", "-o=markdown", "--config=" + tempFile(t, "views.yaml", c.config),
				"--diff=" + tempFile(t, "old,views.yaml", c.oldConfig), "--diff=" + tempFile(t, "old.yaml", c.old),
			}, c.status, c.want...)
		})
	}
}

func TestPlanOfEmptyAndInvalidInput(t *testing.T) {
	config := "--config=" + tempFile(t, "views.yaml", hubConfig)
	old := filepath.Dir(tempFile(t, "shop.yaml", shop))
	invalid := tempFile(t, "renamed.yaml", strings.Replace(shop, "www.example.org", "WWW.example.org", 1))
	const note = "failed helm template"
	wantPlan(t, "", []string{config, "-f", t.TempDir()}, exitUnchanged, note)
	wantPlan(t, "", []string{config, "-f", tempFile(t, "a.yaml", "# kind: Ingress\n")}, exitUnchanged, note)
	wantPlan(t, "", []string{config, "-f", "-", "--diff", old}, exitChanges, note, "2 to delete.")
	wantPlan(t, "", []string{config, "-f", filepath.Dir(tempFile(t, "values.yaml", "a: b\n"))}, exitError,
		"only other files", "!Nothing to do")
	wantPlan(t, "", []string{config, "-f", "/nowhere", "--diff", old}, exitError, "incomplete", "!Nothing to do", "!to delete")
	wantPlan(t, "", []string{config, "-f", filepath.Dir(invalid), "--diff", old}, exitError, "incomplete", "1 held", "!to delete")
	wantPlan(t, "", []string{config, "-f", invalid, "-o=json"}, exitError, `"errors": [`, `"notes": [`)
	wantPlan(t, "kind: Ingress\n", []string{config, "-f", "-"}, exitError, "no apiVersion", "!no Kubernetes object")
	wantPlan(t, "", []string{config, "-f", t.TempDir(), "--diff", filepath.Dir(tempFile(t, "a.yaml", "kind: Ingress\n"))}, exitUnchanged,
		"!Nothing to do")
}

func TestReasonsInAPlan(t *testing.T) {
	args := []string{"--config=" + tempFile(t, "views.yaml", hubConfig), "-f", "-", "--strict"}
	annotated := func(annotation string) string {
		return strings.Replace(shop, "{name: shop, ", "{name: shop, annotations: {external-dns.kubernetes.io/"+annotation+"}, ", 1)
	}
	wantPlan(t, annotated("ttl: abc"), args, exitUnpublished, `ttl "abc": must be`, "1 with a setting that is ignored")
	wantPlan(t, annotated("ttl: 5m"), args, exitChanges, "!ignored")
	wantPlan(t, annotated("webhook-view: none"), args, exitUnpublished, "held: ingress/shop/shop: ", "!for ingress/shop/shop")
	const alias = "apiVersion: externaldns.k8s.io/v1alpha1\nkind: DNSEndpoint\nmetadata: {name: e}\n" +
		"spec: {endpoints: [{dnsName: e.example.org, recordType: A, targets: [lb.example.net]}]}\n"
	wantPlan(t, alias, args, exitUnpublished, "use a CNAME record", "1 rejected", "!Skipping endpoint", "!Check its status")

	var many strings.Builder
	for i := range 60 {
		fmt.Fprintf(&many, "---\n{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: m%d}, "+
			"spec: {rules: [{host: m%[1]d.example.org}]}}\n", i)
	}
	wantPlan(t, shop, append(args, "--diff="+tempFile(t, "old.yaml", shop+many.String())), exitUnpublished, "60 would fail", "!level=ERROR")
}
