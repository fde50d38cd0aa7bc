package alerttest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// namespace is that of the rendered release.
const namespace = "dns"

type rule struct {
	Alert  string            `json:"alert"`
	Expr   string            `json:"expr"`
	For    string            `json:"for"`
	Labels map[string]string `json:"labels"`
}

// rules renders the alerts of a chart with their default settings.
func rules(t *testing.T, chart string) []rule {
	t.Helper()
	helm, err := stack.Tool("helm")
	must(t, err)
	cmd := exec.CommandContext(t.Context(), helm, "template", "edge", "./charts/"+chart, "--namespace="+namespace,
		"--values=e2e/charts/testdata/"+chart+"/least.yaml", "--set=prometheusRule.enabled=true", "--show-only=templates/prometheusrule.yaml")
	cmd.Dir = stack.Root()
	cmd.Env = []string{"HOME=" + t.TempDir()}
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	must(t, err)

	var rendered struct {
		Spec struct{ Groups [1]struct{ Rules []rule } }
	}
	must(t, yaml.Unmarshal(out, &rendered))
	return rendered.Spec.Groups[0].Rules
}

// panelQueries returns the queries of a chart's dashboard for the rendered release.
func panelQueries(t *testing.T, chart string) (out []string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(stack.Root(), "charts", chart, "dashboards", "spokedns-"+chart+".json"))
	must(t, err)
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	must(t, yaml.Unmarshal(text, &dashboard))

	variables := strings.NewReplacer("$__rate_interval", "5m", "$namespace", namespace, "$job", ".+")
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			out = append(out, variables.Replace(target.Expr))
		}
	}
	return out
}
