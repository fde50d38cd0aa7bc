package tour_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	helmvalues "helm.sh/helm/v4/pkg/cli/values"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/images"
	"github.com/spokedns/spokedns/release/manual"
)

// outputTimeout is generous, for busy machines.
const outputTimeout = 2 * time.Minute

// pageForTeams must work with only the permissions of a namespace.
const pageForTeams = "docs/developers/not-resolving.md"

// reader follows pages in a copy of the checkout.
type reader struct {
	platform   *platform
	kubeconfig string // that of the present page
	dir        string
	env        []string
	ownValues  *strings.Replacer // of the manual's DNS server, key and registry
}

func newReader(t *testing.T, p *platform) *reader {
	t.Helper()
	w, err := p.NewWorkstation(t.Context(), t.TempDir())
	must(t, err)
	r := &reader{platform: p, dir: w.Dir, env: w.Env, ownValues: strings.NewReplacer(
		publicServer+":53", p.bind.Addr, publicServer, p.bind.Addr, "name: externaldns", "name: "+p.bind.Key.Name, images.Registry, w.Registry,
	)}
	// The reader sets the DNS server in a copy of an example. Doing that first keeps the pod from ever using the manual's address.
	examples, err := filepath.Glob(filepath.Join(r.dir, "charts", "spokedns", "examples", "*.yaml"))
	must(t, err)
	for _, example := range examples {
		text, err := os.ReadFile(example)
		must(t, err)
		must(t, os.WriteFile(example, []byte(r.ownValues.Replace(string(text))), 0o600))
	}
	key := p.bind.Key
	r.save(t, "externaldns.key", fmt.Sprintf("key %q { algorithm %s; secret %q; };\n", key.Name, key.Algorithm, key.Secret))
	must(t, os.Symlink(stack.WebhookProgram(t), filepath.Join(r.dir, "spokedns")))
	_, err = r.run(t.Context(), "helm dependency build charts/spokedns")
	must(t, err)
	return r
}

func (r *reader) follow(t *testing.T, page string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(stack.Root(), page))
	must(t, err)
	if r.kubeconfig = r.platform.Cluster.Kubeconfig; page == pageForTeams {
		r.kubeconfig = r.platform.addTeam(t, "shop")
	}
	for _, b := range manual.Blocks(string(text)) {
		switch {
		case b.Directive == "save":
			r.save(t, b.Argument, b.Text)
		case b.Directive == "add":
			r.addValues(t, b.Argument, b.Text)
		case b.Directive == "run" && b.Language == "sh":
			if out, err := r.run(t.Context(), b.Text); err != nil {
				t.Errorf("line %d: %v\n%s", b.Line, err, out)
			}
		case b.Directive == "run":
			for _, step := range b.Steps() {
				if err := r.expect(t.Context(), step); err != nil {
					t.Errorf("line %d: %v", b.Line, err)
				}
			}
		}
	}
}

func (r *reader) save(t *testing.T, name, text string) {
	t.Helper()
	path := filepath.Join(r.dir, name)
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path, []byte(text), 0o600))
}

// addValues merges values into a file, as Helm merges two files.
func (r *reader) addValues(t *testing.T, name, text string) {
	t.Helper()
	const addition = "addition.yaml"
	r.save(t, addition, r.ownValues.Replace(text))
	files := []string{filepath.Join(r.dir, name), filepath.Join(r.dir, addition)}
	values, err := (&helmvalues.Options{ValueFiles: files}).MergeValues(nil)
	must(t, err)
	merged, err := yaml.Marshal(values)
	must(t, err)
	r.save(t, name, string(merged))
}

// expect runs a command, and compares its output with the page. A command that only reads is repeated until the cluster has caught up.
// The exit status does not matter, because the pages also show commands that fail.
func (r *reader) expect(ctx context.Context, step manual.Step) error {
	check := func(ctx context.Context) error {
		out, err := r.run(ctx, step.Command)
		if !step.Matches(out) {
			return errors.Join(fmt.Errorf("$ %s%s\nbut the page shows\n%s", step.Command, out, step.Output), err)
		}
		return nil
	}
	onlyReads := regexp.MustCompile(`^(dig|spokedns (explain|doctor)|kubectl .* (get|events|describe))\s`)
	if onlyReads.MatchString(step.Command) {
		return stack.Eventually(ctx, outputTimeout, check)
	}
	return check(ctx)
}

// run runs commands with the real addresses of the DNS servers, and returns their output with the manual's.
func (r *reader) run(ctx context.Context, commands string) (string, error) {
	for _, m := range regexp.MustCompile(`dig @(\S+)`).FindAllStringSubmatch(commands, -1) {
		server, err := r.platform.server(ctx, m[1])
		if err != nil {
			return "", err
		}
		commands = strings.Replace(commands, m[0], "dig -r +tries=1 +time=2 @"+strings.Replace(server, ":", " -p ", 1), 1)
	}
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", commands)
	cmd.Dir = r.dir
	home := filepath.Join(r.dir, ".helm")
	cmd.Env = append(append(os.Environ(), r.env...), "KUBECONFIG="+cmp.Or(r.kubeconfig, r.platform.Cluster.Kubeconfig),
		"PATH="+r.dir+":"+filepath.Join(stack.Root(), ".tools")+":"+os.Getenv("PATH"),
		"HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home)
	out, err := cmd.CombinedOutput()
	createsObjects := regexp.MustCompile(`kubectl .*(create|apply)|helm (install|upgrade)|make deploy`)
	if err == nil && createsObjects.MatchString(commands) {
		err = r.platform.reconcile(ctx)
	}
	return strings.ReplaceAll(string(out), r.platform.bind.Addr, publicServer+":53"), err
}
