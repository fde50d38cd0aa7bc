package e2e_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// planSteps returns the commands of docs/quickstart.md that plan a pull request, by service.
func planSteps(t *testing.T) map[string]string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "quickstart.md"))
	if err != nil {
		t.Fatal(err)
	}
	steps := map[string]string{}
	for _, block := range strings.Split(string(page), "```yaml\n")[1:] {
		text, _, _ := strings.Cut(block, "```")
		var pipeline struct {
			Jobs struct {
				DNS struct{ Steps []struct{ Run string } }
			}
			DNS struct{ Script []string }
		}
		if err := yaml.Unmarshal([]byte(text), &pipeline); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		for _, step := range pipeline.Jobs.DNS.Steps {
			if strings.Contains(step.Run, " plan ") {
				steps["GitHub"] = strings.ReplaceAll(step.Run, "${{ github.event.pull_request.number }}", "7")
			}
		}
		for _, script := range pipeline.DNS.Script {
			if strings.Contains(script, " plan ") {
				steps["GitLab"] = script
			}
		}
	}
	if len(steps) != 2 {
		t.Fatalf("the page has plans for %d services, want 2", len(steps))
	}
	return steps
}

const ciManifest = `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, annotations: {external-dns.kubernetes.io/webhook-view: VIEW}}
spec: {rules: [{host: shop.example.org}]}
`

// TestPlanInCI runs the jobs of docs/quickstart.md in a repository, with stand-ins for the programs that post the comment.
func TestPlanInCI(t *testing.T) {
	program, err := stack.Program(t.Context(), "webhook")
	if err != nil {
		t.Fatal(err)
	}
	const views = "views: [{name: public, zones: [example.org], " +
		"backend: {rfc2136: {servers: [\"127.0.0.1:1\"], tsig: {name: k, secretFile: /none}}}}]\n"
	for service, script := range planSteps(t) {
		for _, c := range []struct {
			change, view, host, setting, comment string
			fails                                bool
		}{
			{"a new name", "public", "new.example.org", "", "1 to create, 1 to delete", false},
			{"nothing", "public", "shop.example.org", "", "Nothing to do", false},
			{"the configuration", "public", "shop.example.org", "ttl: 77s, ", "1 to change", false},
			{"an invalid configuration", "public", "shop.example.org", "tll: 77s, ", "**Error:** views.yaml:1", true},
			{"a name that cannot be published", "pubic", "new.example.org", "", "1 held", true},
		} {
			t.Run(service+", "+c.change, func(t *testing.T) {
				dir := t.TempDir()
				write := func(name, text string) {
					path := filepath.Join(dir, name)
					//nolint:gosec // some are programs
					if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)); err != nil {
						t.Fatal(err)
					}
				}
				run := func(script string) (string, error) {
					cmd := exec.CommandContext(t.Context(), "bash", "-e", "-c", script)
					cmd.Dir = dir
					cmd.Env = append(os.Environ(), "PATH="+dir+"/tools:"+os.Getenv("PATH"), "BASE=HEAD~1", "GIT_CONFIG_GLOBAL=/dev/null",
						"GIT_AUTHOR_NAME=a", "GIT_AUTHOR_EMAIL=a@example.org", "GIT_COMMITTER_NAME=a", "GIT_COMMITTER_EMAIL=a@example.org")
					out, err := cmd.CombinedOutput()
					return string(out), err
				}
				write("tools/gh", "#!/bin/sh\ncp plan.md comment.md\n")
				write("tools/curl", "#!/bin/sh\ncp plan.md comment.md\n")
				write("views.yaml", views)
				write("manifests/shop.yaml", strings.Replace(ciManifest, "VIEW", "public", 1))
				if out, err := run("git init --quiet && git add manifests views.yaml && git commit --quiet --message=old"); err != nil {
					t.Fatalf("%v\n%s", err, out)
				}
				write("manifests/shop.yaml", strings.NewReplacer("VIEW", c.view, "shop.example.org", c.host).Replace(ciManifest))
				write("views.yaml", strings.Replace(views, "zones:", c.setting+"zones:", 1))
				write(".spokedns/bin/webhook", "#!/bin/sh\nexec "+program+" \"$@\"\n")
				if out, err := run("git add manifests && git commit --quiet --allow-empty --message=new"); err != nil {
					t.Fatalf("%v\n%s", err, out)
				}
				out, err := run(script)
				comment, _ := os.ReadFile(filepath.Join(dir, "comment.md"))
				if (err != nil) != c.fails || !strings.Contains(string(comment), c.comment) {
					t.Errorf("got %v, want an error: %t\n%s\nthe comment lacks %q:\n%s", err, c.fails, out, c.comment, comment)
				}
			})
		}
	}
}
