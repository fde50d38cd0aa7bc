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
		{chart: "webhook", dir: "base", values: "../values.yaml"},
		{chart: "ipcontroller", dir: "ipcontroller", values: "values.yaml"},
	} {
		text, err := withoutHelm(ctx, helm, filepath.Join(root, "charts", part.chart), filepath.Join(dir, part.dir, part.values))
		if err != nil {
			return nil, err
		}
		header := "# What the chart " + part.chart + " renders for " + part.values + ".\n"
		files[filepath.Join(dir, part.dir, part.chart+".yaml")] = header + text
	}
	return files, nil
}

// withoutHelm renders a chart without Helm's hooks, labels and comments.
func withoutHelm(ctx context.Context, helm, chart, values string) (string, error) {
	cmd := exec.CommandContext(ctx, helm, "template", "spokedns", chart, "--namespace", "dns", "--no-hooks", "--include-crds",
		"--kube-version", "v1.29.0", "--values", values)
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("render %s for kustomize: %w", chart, err)
	}

	var b strings.Builder
	for line := range strings.Lines(string(out)) {
		text := strings.TrimSpace(line)
		isHelmLabel := text == "app.kubernetes.io/managed-by: Helm" || strings.HasPrefix(text, "helm.sh/chart:")
		isHelmComment := strings.HasPrefix(text, "# Source:")
		if text != "" && !isHelmLabel && !isHelmComment {
			b.WriteString(line)
		}
	}
	return b.String(), nil
}
