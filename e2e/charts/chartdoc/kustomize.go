package chartdoc

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// Kustomize renders the kustomize bases with helm, and returns their content by path. Helm's own labels are removed.
func Kustomize(ctx context.Context, root, helm string) (map[string]string, error) {
	dir := filepath.Join(root, "charts", "kustomize")
	files := map[string]string{}
	for _, part := range []struct{ chart, dir, values string }{
		{"webhook", "base", "../values.yaml"}, {"ipcontroller", "ipcontroller", "values.yaml"},
	} {
		text, err := withoutHelm(ctx, helm, filepath.Join(root, "charts", part.chart), filepath.Join(dir, part.dir, part.values))
		if err != nil {
			return nil, err
		}
		files[filepath.Join(dir, part.dir, part.chart+".yaml")] = "# What the chart " + part.chart + " renders for " + part.values + ".\n" + text
	}
	return files, nil
}

// withoutHelm renders a chart without Helm's hooks, labels and comments.
func withoutHelm(ctx context.Context, helm, chart, values string) (string, error) {
	cmd := exec.CommandContext(ctx, helm, "template", "spokedns", chart, "--namespace", "dns", "--no-hooks",
		"--kube-version", "v1.29.0", "--values", values)
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("render %s for kustomize: %w", chart, err)
	}
	var b strings.Builder
	for line := range strings.Lines(string(out)) {
		if text := strings.TrimSpace(line); text != "" && text != "app.kubernetes.io/managed-by: Helm" &&
			!strings.HasPrefix(text, "helm.sh/chart:") && !strings.HasPrefix(text, "# Source:") {
			b.WriteString(line)
		}
	}
	return b.String(), nil
}
