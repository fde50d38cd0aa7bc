package manifest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/internal/textfile"
)

// fluxVariable matches the beginning of a variable of Flux: "${DOMAIN" in "${DOMAIN}". addVariable adds the closing brace.
var fluxVariable = regexp.MustCompile(`\$\{\w+`)

// addVariable warns about a variable in a host name or target, because the records that the object requests in a cluster are unknown.
func (r *reader) addVariable(pos position, u *unstructured.Unstructured, variable string) {
	r.objects.WithVariables = append(r.objects.WithVariables, refOf(u))
	warning := r.addWarning(pos, refOf(u), variable+"} is filled in when Flux applies it, and its existing names are kept: "+
		"use the manifests that Flux applies: flux build kustomization … | spokedns plan --file=-")
	warning.Serious, warning.Unrendered = true, true
}

// kustomization is a file of kustomize in a folder of manifests. The files beside it are read as they are.
type kustomization struct {
	position
	*unstructured.Unstructured
}

// checkKustomizations warns about kustomizations that add, change or omit objects that affect DNS.
func (r *reader) checkKustomizations() {
	const maxWarnings = 3
	count := 0
	for _, k := range r.kustomizations {
		field := r.fieldIgnoredByPlan(k)
		if field == "" {
			continue
		}
		count++
		if count > maxWarnings {
			r.objects.Warnings[len(r.objects.Warnings)-1].More++ // the last warning counts the omitted ones
			continue
		}
		command := "kustomize build " + shell.Quote(filepath.Dir(k.file))
		if r.usesFlux() { // Flux adds namespaces and variables
			command = "flux build kustomization NAME --path=FOLDER --kustomization-file=FILE --dry-run"
		}
		r.objects.Warnings = append(r.objects.Warnings, Problem{File: k.file, Serious: true, Unrendered: true, What: fmt.Sprintf(
			"%s is not applied: use its built manifests: %s | spokedns plan --file=-", field, command,
		)})
	}
}

// fieldIgnoredByPlan returns a field of the kustomization that adds, changes or omits objects that affect DNS, or "".
// A plan does not run kustomize, so it lacks the effect of that field.
func (r *reader) fieldIgnoredByPlan(k kustomization) string {
	for _, field := range []string{"patches", "patchesStrategicMerge", "patchesJson6902"} {
		if patches, _ := k.Object[field].([]any); slices.ContainsFunc(patches, k.mayPatchDNS) {
			return field
		}
	}

	included, complete := r.includedBy(k, map[string]bool{})
	inFolder := r.dnsObjectsIn(filepath.Dir(k.file))
	for _, field := range k.fieldsThatAffectDNS(included, inFolder) {
		if k.Object[field] != nil {
			return field
		}
	}

	isOmitted := func(u *unstructured.Unstructured) bool { return !slices.Contains(included, u) && r.mustInclude(k, u) }
	if !complete || slices.ContainsFunc(inFolder, isOmitted) {
		return "the list of resources"
	}
	return ""
}

// fieldsThatAffectDNS returns the fields besides patches that would affect DNS if the kustomization had them. The arguments are the
// objects that affect DNS in its resources, and in its folder.
func (k kustomization) fieldsThatAffectDNS(included, inFolder []*unstructured.Unstructured) []string {
	fields := []string{"helmCharts"}
	hasOtherNamespace := func(u *unstructured.Unstructured) bool {
		return !clusterScoped(u.GetKind()) && u.GetNamespace() != k.Object["namespace"]
	}
	if slices.ContainsFunc(slices.Concat(included, inFolder), hasOtherNamespace) {
		fields = append(fields, "namespace")
	}
	if len(included) > 0 || k.GetKind() == "Component" { // a Component changes the objects of the kustomization that includes it
		fields = append(fields, "replacements", "vars", "transformers", "namePrefix", "nameSuffix", "commonAnnotations", "commonLabels", "labels")
	}
	return fields
}

// mustInclude reports whether an object in the folder of a kustomization is only applied if the kustomization includes it. With Flux, a
// subfolder need not be listed, because a separate Kustomization object can apply it.
func (r *reader) mustInclude(k kustomization, u *unstructured.Unstructured) bool {
	isInSameFolder := filepath.Dir(r.objects.files[identityOf(u)]) == filepath.Dir(k.file)
	return isInSameFolder || !r.usesFlux()
}

// usesFlux reports whether the manifests have Flux's Kustomization objects. The files of kustomize are not among the objects.
func (r *reader) usesFlux() bool { return len(r.objects.OfKind("Kustomization")) > 0 }

// includedBy returns the objects that affect DNS in the resources of a kustomization. complete is false if a local resource was not read.
func (r *reader) includedBy(k kustomization, visited map[string]bool) (all []*unstructured.Unstructured, complete bool) {
	visited[k.file] = true
	complete = true
	for _, path := range k.resourcePaths() {
		if nested, found := r.kustomizationIn(path); found {
			if !visited[nested.file] {
				more, _ := r.includedBy(nested, visited) // an incomplete nested kustomization gets its own warning
				all = append(all, more...)
			}
			continue
		}
		if r.existsOutsideInput(path) {
			complete = false
		}
		all = append(all, r.dnsObjectsIn(path)...)
	}
	return all, complete
}

// resourcePaths returns the files and folders that a kustomization includes.
func (k kustomization) resourcePaths() (paths []string) {
	for _, field := range []string{"resources", "bases", "components"} {
		names, _, _ := unstructured.NestedStringSlice(k.Object, field)
		for _, name := range names {
			paths = append(paths, filepath.Join(filepath.Dir(k.file), name))
		}
	}
	return paths
}

func (r *reader) kustomizationIn(folder string) (_ kustomization, found bool) {
	for _, k := range r.kustomizations {
		if filepath.Dir(k.file) == folder {
			return k, true
		}
	}
	return kustomization{}, false
}

// existsOutsideInput reports whether a path is a local file or folder that was not read.
func (r *reader) existsOutsideInput(path string) bool {
	_, err := os.Stat(path)
	wasRead := slices.ContainsFunc(r.Paths, func(given string) bool { return isWithin(path, given) })
	return err == nil && !wasRead
}

// dnsObjectsIn returns the objects that affect DNS in a file or folder.
func (r *reader) dnsObjectsIn(path string) (all []*unstructured.Unstructured) {
	for file, objects := range r.dnsObjects {
		if isWithin(file, path) {
			all = append(all, objects...)
		}
	}
	return all
}

// mayPatchDNS reports whether an element of a list of patches may change an object that affects DNS.
func (k kustomization) mayPatchDNS(patch any) bool {
	fields, _ := patch.(map[string]any)
	if fields["target"] != nil {
		kind := textOf(fields, "target", "kind")
		isPattern := regexp.QuoteMeta(kind) != kind
		// Without a kind, or with a regular expression, the target may select any kind.
		return kind == "" || isPattern || isDNSKind(kind)
	}
	// The patch is a string, or a mapping with either patch or path. The text is the name of a file if that can be read, and
	// otherwise the patch itself.
	text, _ := patch.(string)
	text += textOf(fields, "patch") + textOf(fields, "path")
	if content, err := textfile.Read(filepath.Join(filepath.Dir(k.file), text)); err == nil {
		text = string(content)
	}
	kinds := topLevelKind.FindAllStringSubmatch(text, -1)
	return kinds == nil || slices.ContainsFunc(kinds, func(match []string) bool { return isDNSKind(match[1]) })
}

// installsChart reports whether a controller installs a Helm chart for objects of a kind.
func installsChart(gk schema.GroupKind) bool {
	return slices.Contains([]schema.GroupKind{
		{Group: "helm.toolkit.fluxcd.io", Kind: "HelmRelease"},
		{Group: "helm.cattle.io", Kind: "HelmChart"},
		{Group: "argoproj.io", Kind: "Application"},
		{Group: "argoproj.io", Kind: "ApplicationSet"},
	}, gk)
}

// UnrenderedChanges returns the objects that install charts and have other host names in their values than before. It returns nil if the
// host names of other objects have changed too, because the manifests may then include the rendered charts.
func (o *Objects) UnrenderedChanges(before *Objects) (changed []Ref) {
	if before.hostsOutsideCharts() != o.hostsOutsideCharts() {
		return nil
	}
	old, current := before.hostsByChart(), o.hostsByChart()
	for _, u := range slices.Concat(o.all, before.all) {
		if ref := refOf(u); old[ref] != current[ref] && !slices.Contains(changed, ref) {
			changed = append(changed, ref)
		}
	}
	return changed
}

// hostsByChart returns the host names in the values of each chart.
func (o *Objects) hostsByChart() map[Ref]string {
	hosts := map[Ref]string{}
	for _, u := range o.all {
		if installsChart(u.GroupVersionKind().GroupKind()) {
			var values any
			text := textOf(u.Object, "spec", "valuesContent") + textOf(u.Object, "spec", "source", "helm", "values")
			_ = yaml.Unmarshal([]byte(text), &values) // invalid values have no host names
			hosts[refOf(u)] = strings.Join(dnsTexts([]any{u.Object, values}), " ")
		}
	}
	return hosts
}

// hostsOutsideCharts returns the host names of the objects that install no chart, as one text.
func (o *Objects) hostsOutsideCharts() string {
	var hosts []string
	for _, u := range o.all {
		if !installsChart(u.GroupVersionKind().GroupKind()) && affectsDNS(u) {
			hosts = append(hosts, dnsTexts(u.Object)...)
		}
	}
	slices.Sort(hosts)
	return strings.Join(hosts, " ")
}
