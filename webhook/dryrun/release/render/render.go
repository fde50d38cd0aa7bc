// Package render does what helm template does, with the charts that are part of the program.
package render

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"helm.sh/helm/v4/pkg/chart/common"
	commonutil "helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"

	"github.com/spokedns/spokedns/charts"
	"github.com/spokedns/spokedns/internal/yamltext"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// File is a file with Helm values.
type File struct {
	Name    string
	Content []byte
}

// Target is where a chart is installed.
type Target struct {
	Release, Namespace string
	APIs               []string // in addition to those of every cluster, such as gateway.networking.k8s.io/v1/HTTPRoute
	// Deployment is that of the installed webhook, or nil. In an upgrade, the chart keeps some of its settings.
	Deployment *unstructured.Unstructured
}

const umbrella = "spokedns"

// Manifests returns the objects of a release. Later files override earlier ones. They are for the chart spokedns, or for the chart webhook
// alone.
func Manifests(files []File, to Target) ([]byte, error) {
	// No image is pulled, and `make deploy` needs no registry either.
	values := map[string]any{"global": map[string]any{"spokednsRegistry": "registry.invalid"}}
	for _, f := range files {
		more, err := loader.LoadValues(bytes.NewReader(f.Content))
		if err == nil { // Helm would ignore the first of two equal keys, so a pasted example could remove a rule
			_, err = yamltext.Parse(f.Content)
		}
		if err != nil {
			firstLine, _, _ := strings.Cut(err.Error(), "\n") // the others quote the file, which can have secrets
			return nil, fmt.Errorf("%s: %s", f.Name, firstLine)
		}
		values = loader.MergeMaps(values, more)
	}
	manifests, err := manifestsOf(values, to)
	if err != nil {
		return nil, fmt.Errorf("%s: %s", Names(files), placeInTemplate.ReplaceAllString(err.Error(), ""))
	}
	return manifests, nil
}

// Names lists the names of some files.
func Names(files []File) string {
	var names []string
	for _, f := range files {
		names = append(names, f.Name)
	}
	return strings.Join(names, ", ")
}

func manifestsOf(values map[string]any, to Target) ([]byte, error) {
	name := cmp.Or(commandline.ChartOf(values), umbrella)
	chart, err := loader.LoadFiles(filesOf(name))
	if err != nil {
		return nil, err
	}
	if err := chartutil.ProcessDependencies(chart, values); err != nil {
		return nil, err
	}

	capabilities := common.DefaultCapabilities.Copy()
	capabilities.APIVersions = slices.Concat(capabilities.APIVersions, to.APIs)
	options := common.ReleaseOptions{
		Name: to.Release, Namespace: to.Namespace, IsInstall: to.Deployment == nil, IsUpgrade: to.Deployment != nil,
	}
	all, err := commonutil.ToRenderValues(chart, values, options, capabilities)
	if err != nil {
		return nil, err
	}
	rendered, err := engine.RenderWithClientProvider(chart, all, cluster{object: to.Deployment})
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	for _, file := range slices.Sorted(maps.Keys(rendered)) {
		if path.Ext(file) == ".yaml" {
			fmt.Fprintf(&out, "---\n%s\n", rendered[file])
		}
	}
	return out.Bytes(), nil
}

// placeInTemplate precedes the message with which a chart refuses values.
var placeInTemplate = regexp.MustCompile(`^execution error at \(.*?\): `)

// filesOf returns the files of a chart, with those of its dependencies in its folder charts.
func filesOf(chart string) (files []*archive.BufferedFile) {
	_ = fs.WalkDir(charts.All, ".", func(file string, _ fs.DirEntry, _ error) error {
		data, err := charts.All.ReadFile(file)
		isFile := err == nil // embedded files can always be read
		if name, isOwn := strings.CutPrefix(file, chart+"/"); isFile && isOwn {
			files = append(files, &archive.BufferedFile{Name: name, Data: data})
		} else if isFile && chart == umbrella {
			files = append(files, &archive.BufferedFile{Name: "charts/" + file, Data: data})
		}
		return nil
	})
	return files
}
