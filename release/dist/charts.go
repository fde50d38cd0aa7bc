package dist

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"

	"github.com/spokedns/spokedns/release/chartdoc"
	"github.com/spokedns/spokedns/release/checkout"
)

// versionFields returns the files that contain the version: the charts, the overlays and the examples. Each pattern of file names has a
// regular expression, whose first group is the text before the version.
func versionFields() map[string]string {
	return map[string]string{
		"charts/*/Chart.yaml":                            `(?m)^((?: *version|appVersion): ).*$`,
		"charts/kustomize/overlays/*/kustomization.yaml": `(newTag: )[0-9.]+`,
		"docs/gitops.md":                                 `((?:version|targetRevision): )[0-9.]+`,
		"docs/own-external-dns.md":                       `( tag: )[0-9.]+`,
		"docs/examples/gitops/*/external-dns.yaml":       `((?:version|targetRevision): )[0-9.]+`,
	}
}

// writeVersion writes the version into the files that contain it. It changes nothing if one of them is missing, because a renamed file
// would keep an old version.
func writeVersion(dir, version string) error {
	fields := map[string]string{} // by file
	for pattern, field := range versionFields() {
		files, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			return err
		}
		if len(files) == 0 {
			return fmt.Errorf("%s: there is no such file", pattern)
		}
		for _, file := range files {
			fields[file] = field
		}
	}

	for file, field := range fields {
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		text = regexp.MustCompile(field).ReplaceAll(text, []byte("${1}"+version))
		if err := os.WriteFile(file, text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// Raise writes the version into the charts of a checkout, so that they use the images of that release.
func Raise(ctx context.Context, root, version string) error {
	if err := writeVersion(root, version); err != nil {
		return err
	}

	helm, err := checkout.Tool("helm")
	if err != nil {
		return err
	}
	home, err := os.MkdirTemp("", "spokedns-helm-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(home) }()
	cmd := exec.CommandContext(ctx, helm, "dependency", "update", filepath.Join(root, "charts", "spokedns"))
	cmd.Env = append(os.Environ(), "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("helm dependency update: %w:\n%s", err, out)
	}

	base, err := chartdoc.Kustomize(ctx, root, helm)
	if err != nil {
		return err
	}
	for path, text := range base {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// packageCharts packages every chart. It repacks each archive to make it reproducible, because helm adds subcharts in random order.
func (o Options) packageCharts(ctx context.Context, work string) error {
	helm, err := checkout.Tool("helm")
	if err != nil {
		return err
	}
	charts, err := chartdoc.Charts(work)
	if err != nil {
		return err
	}

	home := filepath.Join(work, "helm")
	for _, dir := range charts {
		name := o.withVersion(filepath.Base(dir)) + ".tgz"
		packed := filepath.Join(home, name)
		unpacked := filepath.Join(home, "unpacked", name)
		if err := os.MkdirAll(unpacked, 0o755); err != nil {
			return err
		}
		for _, args := range [][]string{
			{helm, "package", "--dependency-update", "--destination", home, dir},
			{"tar", "-xzf", packed, "-C", unpacked},
		} {
			cmd := exec.CommandContext(ctx, args[0], args[1:]...)
			cmd.Env = append(os.Environ(), "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home,
				"SOURCE_DATE_EPOCH="+strconv.FormatInt(o.Source.Time.Unix(), 10))
			if out, err := cmd.CombinedOutput(); err != nil {
				return fmt.Errorf("chart %s: %s: %w:\n%s", dir, args[0], err, out)
			}
		}
		if err := o.archive(filepath.Join("charts", name), unpacked); err != nil {
			return err
		}
	}
	return nil
}
