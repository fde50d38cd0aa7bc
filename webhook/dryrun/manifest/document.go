package manifest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// reader collects objects and problems.
type reader struct {
	Input
	objects   *Objects
	problems  []Problem
	scheme    *runtime.Scheme
	positions map[identity]position // where an object was read

	dnsObjects     map[string][]*unstructured.Unstructured // the objects that affect DNS, by file
	kustomizations []kustomization
	duplicateKey   *Problem // a warning about the current document

	text     string // the current document
	textLine int    // its first line
}

// identity is unique for each object of a cluster.
type identity struct {
	schema.GroupKind
	namespace, name string
}

func identityOf(u *unstructured.Unstructured) identity {
	return identity{u.GroupVersionKind().GroupKind(), u.GetNamespace(), u.GetName()}
}

// String returns a different text for each object.
func (id identity) String() string { return id.GroupKind.String() + "/" + id.namespace + "/" + id.name }

// position is where a document begins.
type position struct {
	file  string
	line  int
	named bool // whether the user specified the file itself, not its folder
}

// document is one of the documents in a text.
type document struct {
	line int
	text []byte
}

var (
	documentSeparator = regexp.MustCompile(`(?m)^---(?:[ \t]|$)`)
	firstContent      = regexp.MustCompile(`(?m)^(?:---[ \t]+)?[^\s#-]`)
)

// documents splits a text into YAML documents or JSON values.
func documents(text []byte) []document {
	if all, ok := jsonValues(text); ok {
		return all
	}
	var all []document
	line, from := 1, 0
	var ends []int
	for _, separator := range documentSeparator.FindAllIndex(text, -1) {
		ends = append(ends, separator[0])
	}
	for _, end := range append(ends, len(text)) {
		part := text[from:end]
		all = append(all, document{line, part})
		line += bytes.Count(part, []byte("\n"))
		from = end
	}
	return all
}

func jsonValues(text []byte) (all []document, ok bool) {
	values := json.NewDecoder(bytes.NewReader(text))
	line := 1
	from := 0
	for {
		var value json.RawMessage
		if err := values.Decode(&value); errors.Is(err, io.EOF) {
			return all, true
		} else if err != nil {
			return nil, false
		}
		begin := int(values.InputOffset()) - len(value)
		line += bytes.Count(text[from:begin], []byte("\n"))
		from = begin
		all = append(all, document{line, value})
	}
}

// readDocument reads a document. It may be a list of objects, or contain only comments.
func (r *reader) readDocument(pos position, text []byte) {
	first := pos.line
	if begin := firstContent.FindIndex(text); begin != nil {
		pos.line += bytes.Count(text[:begin[0]], []byte("\n"))
	}
	r.text = string(text)
	r.textLine = first
	r.duplicateKey = nil
	converted, warning, invalid := toJSON(text)
	if invalid != nil {
		if invalid.line >= 0 { // the line is known
			pos.line = first + invalid.line
		}
		r.addInvalid(pos, invalid.what)
		return
	}
	if warning != nil {
		r.duplicateKey = &Problem{File: pos.file, Line: first + warning.line, What: warning.what}
	}
	var value any
	if err := utiljson.Unmarshal(converted, &value); err != nil {
		r.addInvalid(pos, err.Error())
		return
	}
	if value != nil {
		r.readValue(pos, value)
	}
}

// addInvalid reports that the current document cannot be parsed, if that matters for DNS.
func (r *reader) addInvalid(pos position, what string) {
	if r.mayAffectDNS(pos, r.text) {
		r.addProblem(pos.file, pos.line, "%s", what)
	} else {
		r.addSkipped(pos.file)
	}
}

const (
	templateProblem = "a template: use its rendered manifests: helm template … | spokedns plan --file=-"
	kustomizeGroup  = "kustomize.config.k8s.io"
)

// readValue reads an object or a list of objects.
func (r *reader) readValue(pos position, value any) {
	fields, _ := value.(map[string]any)
	u := &unstructured.Unstructured{Object: fields}
	gvk := u.GroupVersionKind()
	notKubernetes := u.GetAPIVersion() == "" && u.GetKind() == ""
	items, isList := fields["items"].([]any)
	switch {
	case isList && strings.HasSuffix(u.GetKind(), "List"):
		r.readItems(pos, u, items)
	case !pos.named && isKustomization(gvk.Group, pos.file):
		r.addSkipped(pos.file)
		r.kustomizations = append(r.kustomizations, kustomization{pos, u})
	case !pos.named && notKubernetes:
		r.addSkipped(pos.file)
	case notKubernetes:
		r.addProblem(pos.file, pos.line, "no Kubernetes manifest: must have apiVersion, kind and metadata.name")
	case gvk.Group == kustomizeGroup:
		r.addProblem(pos.file, pos.line, "a kustomization: use its built manifests: kustomize build … | spokedns plan --file=-")
	default:
		matters := affectsDNS(u) || mayBeMeantForDNS(pos, u)
		if err := r.readObject(pos, u, matters); err != nil && matters {
			r.addProblem(pos.file, r.lineOf(err, pos), "%s", err)
		}
	}
}

// lineOf returns the line of an error in the current document. Only a value of the wrong type has a line of its own.
func (r *reader) lineOf(err error, pos position) int {
	if mistake, ok := errors.AsType[*typeMistake](err); ok {
		return max(pos.line, r.textLine+mistake.lineIn(r.text))
	}
	return pos.line
}

// readItems reads the objects of a list.
func (r *reader) readItems(pos position, list *unstructured.Unstructured, items []any) {
	for _, item := range items {
		if object, ok := item.(map[string]any); ok && object["kind"] == nil && list.GetKind() != "List" {
			// In a typed list of the API server, only the list has the type.
			object["apiVersion"] = list.GetAPIVersion()
			object["kind"] = strings.TrimSuffix(list.GetKind(), "List")
		}
		r.readValue(pos, item)
	}
}

func isKustomization(group, file string) bool {
	if group == "" {
		return strings.HasPrefix(filepath.Base(file), "kustomization.")
	}
	return group == kustomizeGroup
}

// mayBeMeantForDNS reports whether an object lacks a valid type, and may affect DNS. Its intended kind is unknown.
func mayBeMeantForDNS(pos position, u *unstructured.Unstructured) bool {
	if u.GroupVersionKind().Kind != "" {
		return false
	}
	return pos.named || len(dnsTexts(u.Object["spec"])) > 0
}

// readObject reads an object. It returns an error if an API server would reject it. matters means that the object may affect DNS. Other
// objects are not checked for mistakes beyond their type and name.
func (r *reader) readObject(pos position, u *unstructured.Unstructured, matters bool) error {
	for _, field := range [][]string{{"apiVersion"}, {"kind"}, {"metadata", "name"}} {
		if textOf(u.Object, field...) == "" {
			return fmt.Errorf("no %s: must have apiVersion, kind and metadata.name", strings.Join(field, "."))
		}
	}
	gvk := u.GroupVersionKind()
	if gvk.Empty() {
		return fmt.Errorf("apiVersion: %q: must be GROUP/VERSION", u.GetAPIVersion())
	}
	text, err := json.Marshal(u.Object)
	if err != nil {
		return err
	}

	u.SetNamespace(cmp.Or(u.GetNamespace(), r.Namespace))
	if clusterScoped(gvk.Kind) {
		u.SetNamespace("") // kustomize sets it for kinds that it does not know
	}
	if !matters {
		r.addOther(pos, u, text)
		return nil
	}
	return r.readDNSObject(pos, u, text)
}

// readDNSObject checks and adds an object that may affect DNS. text is its JSON.
func (r *reader) readDNSObject(pos position, u *unstructured.Unstructured, text []byte) error {
	names := strings.Join(dnsTexts(u.Object), " ")
	if strings.Contains(refOf(u).String()+names, "{{") {
		return fmt.Errorf("%s: %s", refOf(u), templateProblem)
	}
	variable := fluxVariable.FindString(names)
	if err := r.checkFields(u, text, variable != ""); err != nil {
		return fmt.Errorf("%s: %w", refOf(u), err)
	}

	r.dnsObjects[pos.file] = append(r.dnsObjects[pos.file], u)
	if err := r.addOnce(pos, u); err != nil {
		return err
	}

	r.addWarningsAbout(pos, u, text)
	if variable != "" {
		r.addVariable(pos, u, variable)
	}
	return nil
}

// checkFields returns why an API server would reject an object. Host names are not checked if Flux has yet to fill in a variable.
func (r *reader) checkFields(u *unstructured.Unstructured, text []byte, namesHaveVariable bool) error {
	if err := validate(r.scheme, u.GroupVersionKind(), text); err != nil {
		if _, wrongType := errors.AsType[*typeMistake](err); wrongType && fluxVariable.Match(text) {
			return fmt.Errorf("%w. If that is a variable, use the manifests that Flux applies: flux build kustomization …", err)
		}
		return err
	}
	if namesHaveVariable {
		return nil
	}
	return checkHostNames(u)
}

// addWarningsAbout warns about the unknown fields or kind of an object, and once about a duplicate key in its document.
func (r *reader) addWarningsAbout(pos position, u *unstructured.Unstructured, text []byte) {
	gvk := u.GroupVersionKind()
	if r.duplicateKey != nil {
		r.objects.Warnings = append(r.objects.Warnings, *r.duplicateKey)
		r.duplicateKey = nil
	}
	for _, warning := range warnings(r.scheme, gvk, text) {
		added := r.addWarning(pos, refOf(u), warning)
		added.Serious = isRejected(gvk, warning)
	}
}

// addOnce adds an object that affects DNS. It returns an error if that conflicts with an earlier copy of the object.
func (r *reader) addOnce(pos position, u *unstructured.Unstructured) error {
	first, duplicate := r.positions[identityOf(u)]
	if !duplicate {
		r.addObject(u, pos)
		return nil
	}
	other := r.objects.Find(refOf(u))
	if !affectsDNS(other) {
		*other = *u // replaces the earlier copy
		return nil
	}
	mayRepeat := first.file != pos.file || pos.named // several rendered folders can include one base
	if mayRepeat && reflect.DeepEqual(other, u) {
		return nil
	}
	return fmt.Errorf("%s: is in %s:%d already: must be there only once", refOf(u), first.file, first.line)
}

// addOther adds an object that requests no name, unless clients could not decode it. Rules and Gateways may select it by its labels.
func (r *reader) addOther(pos position, u *unstructured.Unstructured, text []byte) {
	gvk := u.GroupVersionKind()
	if installsChart(gvk.GroupKind()) {
		_ = r.addWarning(pos, refOf(u),
			"what it installs is not planned: add its rendered manifests, too: helm template … | spokedns plan --file=-")
	}
	isListedByClients := slices.Contains([]string{"namespace", "pod", "service", "endpointslice"}, strings.ToLower(gvk.Kind))
	if isListedByClients && validate(r.scheme, gvk, text) != nil {
		return
	}
	_, duplicate := r.positions[identityOf(u)]
	switch {
	case !duplicate:
		r.addObject(u, pos)
	case gvk.Kind == "Namespace": // it gets the labels of all its copies; for the same key, the first copy wins
		first := r.objects.Find(refOf(u))
		first.SetLabels(labels.Merge(u.GetLabels(), first.GetLabels()))
	}
}

func (r *reader) addObject(u *unstructured.Unstructured, pos position) {
	r.positions[identityOf(u)] = pos
	r.objects.files[identityOf(u)] = pos.file
	r.objects.Count++
	r.objects.add(u)
}
