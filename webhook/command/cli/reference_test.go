package cli

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"github.com/goccy/go-yaml"
	diff "github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

//go:generate go test . -run TestReference -update

var update = flag.Bool("update", false, "write the generated parts of docs/configuration.md")

const reference = "../../../docs/configuration.md"

// flagsBySetting finds a flag by the pointer to the setting that it writes.
type flagsBySetting map[any]*kong.Flag

// TestReference keeps the generated parts of docs/configuration.md in step with the code.
func TestReference(t *testing.T) {
	old, err := os.ReadFile(reference)
	if err != nil {
		t.Fatal(err)
	}
	text := string(old)
	in, parser, err := commandline.NewParser(serving(testVersion, &serveFlags{}), io.Discard, io.Discard)
	if err != nil {
		t.Fatal(err)
	}

	flags := flagsBySetting{}
	for _, f := range parser.Model.Flags {
		flags[f.Target.Addr().Interface()] = f
	}
	for name, part := range map[string]string{
		"settings": policyReference(flags) + optionsReference(t, &in.Options, flags),
		"backends": backendReference(t, &in.Backends, flags),
		"flags":    flagReference(append([]*kong.Flag{parser.Model.HelpFlag}, parser.Model.Flags...), "Configuration", "Without a file"),
	} {
		text = replaceGenerated(t, text, name, part)
	}
	if *update {
		if err := os.WriteFile(reference, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	if d := diff.Diff(string(old), text); d != "" {
		t.Errorf("%s is outdated; run go generate ./webhook/command/cli (-written +generated):\n%s", reference, d)
	}
}

// replaceGenerated replaces the text between the markers of a generated section.
func replaceGenerated(t *testing.T, text, name, part string) string {
	t.Helper()
	begin := "<!-- generated: " + name + " -->\n"
	end := "<!-- end of " + name + " -->\n"
	before, rest, hasBegin := strings.Cut(text, begin)
	_, after, hasEnd := strings.Cut(rest, end)
	if !hasBegin || !hasEnd {
		t.Fatalf("%s lacks %q … %q", reference, begin, end)
	}
	return before + begin + part + end + after
}

// row has the cells that describe one setting.
type row [5]string

const (
	keyColumn = iota
	flagColumn
	variableColumn
	defaultColumn
	meaningColumn
)

var columns = row{"key", "flag", "variable", "default", "meaning"}

// policyReference returns a table for each top-level key of the policy, such as views.
func policyReference(flags flagsBySetting) string {
	var b strings.Builder
	for _, f := range config.Fields(reflect.TypeFor[config.File]()) {
		if isEmbedded := len(f.Index) != 1; isEmbedded {
			continue // optionsReference describes it
		}
		zero := reflect.New(f.Type).Elem()
		b.WriteString(section(code(f.Name), rowsOf(f, f.Name, zero, flags)))
	}
	return b.String()
}

// optionsReference returns a table for each group of options, in the order of their fields.
func optionsReference(t *testing.T, options *config.Options, flags flagsBySetting) string {
	t.Helper()
	v := reflect.ValueOf(options).Elem()
	var groups []string
	rows := map[string][]row{}
	for _, f := range config.Fields(v.Type()) {
		group := v.Type().FieldByIndex(f.Index).Tag.Get("group")
		if !slices.Contains(groups, group) {
			groups = append(groups, group)
		}
		for _, r := range rowsOf(f, f.Name, v.FieldByIndex(f.Index), flags) {
			rows[group] = append(rows[group], withoutVariable(t, r))
		}
	}

	var b strings.Builder
	for _, group := range groups {
		b.WriteString(section(group, rows[group]))
	}
	return b.String() + "\n"
}

// backendReference returns one table of the settings that at least three backends have in common, and one for each backend.
func backendReference(t *testing.T, backends *backendkind.Flags, flags flagsBySetting) string {
	t.Helper()
	kinds := slices.Sorted(maps.Keys(backendkind.All()))
	rowsByKind := map[string][]row{}
	var allRows []row
	for _, kind := range kinds {
		rowsByKind[kind] = backendRows(t, backends, kind, flags)
		allRows = append(allRows, rowsByKind[kind]...)
	}
	common := commonRows(allRows)

	var b strings.Builder
	b.WriteString(section("Common settings", common))
	for _, kind := range kinds {
		b.WriteString(backendSection(kind, rowsByKind[kind], common))
	}
	return b.String() + "\n"
}

// backendRows describes the settings of a backend, without the flags and variables that readers can derive from the keys.
func backendRows(t *testing.T, backends *backendkind.Flags, kind string, flags flagsBySetting) []row {
	t.Helper()
	settings, err := backends.Settings(kind)
	if err != nil {
		t.Fatal(err)
	}
	var rows []row
	for _, r := range rowsBelow("", reflect.ValueOf(settings).Elem(), flags) {
		key := strings.Trim(r[keyColumn], "`")
		derivedFlag := "--" + kind + config.FlagSuffix("."+key) // such as --rfc2136-tsig-name for tsig.name
		r = withoutVariable(t, r)
		rows = append(rows, withoutDerived(t, r, flagColumn, derivedFlag))
	}
	return rows
}

// commonRows returns the rows that occur at least three times, once each.
func commonRows(rows []row) []row {
	const minUses = 3
	uses := map[row]int{}
	for _, r := range rows {
		uses[r]++
	}
	var common []row
	for _, r := range rows {
		if uses[r] >= minUses && !slices.Contains(common, r) {
			common = append(common, r)
		}
	}
	return common
}

// backendSection returns the table of a backend. Of its common settings, it only lists the keys.
func backendSection(kind string, rows, common []row) string {
	if len(rows) == 0 {
		return "\n### " + kind + "\n\nNo settings: `" + kind + ": {}`. Records are kept in the process, and are not served.\n"
	}
	var specific []row
	var commonKeys []string
	for _, r := range rows {
		if slices.Contains(common, r) {
			commonKeys = append(commonKeys, r[keyColumn])
		} else {
			specific = append(specific, r)
		}
	}
	text := section(kind, specific)
	if len(commonKeys) > 0 {
		text += "\n[Common settings](#common-settings):\n" + strings.Join(commonKeys, ", ") + ".\n"
	}
	return text
}

// withoutVariable removes the variable that the page tells readers to derive from the flag, such as LOG_LEVEL from --log-level.
func withoutVariable(t *testing.T, r row) row {
	t.Helper()
	name, _, _ := strings.Cut(r[flagColumn], ", ")
	variable := strings.NewReplacer("`", "", "--", "", "[no-]", "", "-", "_").Replace(name)
	if variable == "context" { // the only exception, so its row names the variable
		r[meaningColumn] += " Its variable is " + r[variableColumn] + "."
		variable = "kube_context"
	}
	return withoutDerived(t, r, variableColumn, strings.ToUpper(variable))
}

// withoutDerived empties the cell with the flags or the variables of a setting. The first name in that cell must be the one that readers
// derive. Any further names are aliases, and move to the meaning.
func withoutDerived(t *testing.T, r row, column int, derived string) row {
	t.Helper()
	first, others, _ := strings.Cut(r[column], ", ")
	if first != code(derived) {
		t.Errorf("the %s of %s is %q, but the rule in %s gives %q", columns[column], r[keyColumn], first, reference, derived)
	}
	if others != "" {
		r[meaningColumn] += " Also " + others + "."
	}
	r[column] = ""
	return r
}

// flagReference returns one table for each of the groups whose flags have no equivalent in the configuration file.
func flagReference(flags []*kong.Flag, groups ...string) string {
	var b strings.Builder
	for _, group := range groups {
		var rows []row
		for _, f := range flags {
			if r := flagRow(f); f.Group.Title == group && !slices.Contains(rows, r) {
				rows = append(rows, r)
			}
		}
		b.WriteString(section(group, rows))
	}
	return b.String() + "\n"
}

// section formats a heading and a table, without empty columns.
func section(title string, rows []row) string {
	var b strings.Builder
	b.WriteString("\n### " + title + "\n\n")
	hasContent := func(i int) bool { return slices.ContainsFunc(rows, func(r row) bool { return r[i] != "" }) }
	for _, r := range append([]row{columns, {"---", "---", "---", "---", "---"}}, rows...) {
		for i, cell := range r {
			if hasContent(i) {
				b.WriteString("| " + cell + " ")
			}
		}
		b.WriteString("|\n")
	}
	return b.String()
}

// rowsBelow describes the settings of the struct at path.
func rowsBelow(path string, v reflect.Value, flags flagsBySetting) []row {
	var out []row
	for _, f := range config.Fields(v.Type()) {
		out = append(out, rowsOf(f, strings.TrimPrefix(path+"."+f.Name, "."), v.FieldByIndex(f.Index), flags)...)
	}
	return out
}

// rowsOf describes a setting and its nested settings.
func rowsOf(f config.Field, key string, v reflect.Value, flags flagsBySetting) []row {
	nested := nestedRows(key, v, flags)
	if f.Help == "" { // a mapping without help only groups its nested settings
		return nested
	}
	r := row{keyColumn: code(key), defaultColumn: cmp.Or(code(f.Default), typeName(f.Type)), meaningColumn: sentence(f.Help)}
	if flag := flags[v.Addr().Interface()]; flag != nil {
		ofFlag := flagRow(flag)
		r[flagColumn] = ofFlag[flagColumn]
		r[variableColumn] = ofFlag[variableColumn]
	}
	return append([]row{r}, nested...)
}

// nestedRows describes the settings inside the value of a key.
func nestedRows(key string, v reflect.Value, flags flagsBySetting) []row {
	inner, suffix := nestedStruct(v.Type())
	if inner == nil || strings.HasSuffix(key, ".publish") { // its entries have the fields of a rule's match
		return nil
	}
	if v.Kind() == reflect.Struct {
		return rowsBelow(key, v, flags)
	}
	// A list, map or pointer may be empty, so a new struct stands for its elements.
	return rowsBelow(key+suffix, reflect.New(inner).Elem(), flags)
}

// nestedStruct returns the struct with the nested settings of a type, or nil if it has none. In their keys, suffix stands for an element,
// as in "views[].name" and "targets.<name>.static".
func nestedStruct(t reflect.Type) (inner reflect.Type, suffix string) {
	switch {
	case t == reflect.TypeFor[config.Section](): // a backend, whose settings depend on its kind
		return nil, ""
	case t.Kind() == reflect.Pointer:
		return nestedStruct(t.Elem())
	case t.Kind() == reflect.Struct:
		return t, ""
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct:
		return t.Elem(), "[]"
	case t.Kind() == reflect.Map && t.Elem().Kind() == reflect.Struct:
		return t.Elem(), ".<name>"
	}
	return nil, ""
}

// typeName returns what the page shows instead of the default, if a setting of this type has none.
func typeName(t reflect.Type) string {
	switch t {
	case reflect.TypeFor[config.Section]():
		return "mapping with one key"
	case reflect.TypeFor[time.Duration]():
		return "duration"
	}
	switch t.Kind() {
	case reflect.Pointer:
		return typeName(t.Elem())
	case reflect.Struct, reflect.Map:
		return "mapping"
	case reflect.Slice:
		return "list"
	case reflect.Bool:
		return "boolean"
	case reflect.String:
		return "" // the most common type
	}
	return "number"
}

func flagRow(f *kong.Flag) row {
	name := "--" + f.Name
	if f.Tag.Negatable != "" {
		name = "--[no-]" + f.Name
	}
	names := []string{code(name)}
	for _, alias := range f.Aliases {
		names = append(names, code("--"+alias))
	}
	envs := make([]string, len(f.Envs))
	for i, env := range f.Envs {
		envs[i] = code(env)
	}
	return row{
		flagColumn:     strings.Join(names, ", "),
		variableColumn: strings.Join(envs, ", "),
		defaultColumn:  code(f.Default),
		meaningColumn:  sentence(f.Help),
	}
}

func code(s string) string {
	if s == "" {
		return ""
	}
	return "`" + s + "`"
}

// sentence formats a help text as a sentence for a table cell. Values at its beginning are not capitalized.
func sentence(s string) string {
	if s == "" {
		return ""
	}
	firstWord, _, _ := strings.Cut(s, " ")
	if isValue := strings.ContainsAny(firstWord, ",:-0123456789"); !isValue {
		s = strings.ToUpper(s[:1]) + s[1:]
	}
	s = strings.TrimSuffix(s, ".")
	s = strings.TrimSuffix(s, ", …")
	return strings.ReplaceAll(s, "|", "\\|") + "."
}

// A setting without a help text would be undocumented.
func TestEverySettingIsExplained(t *testing.T) {
	types := []reflect.Type{reflect.TypeFor[config.File]()}
	for _, newSettings := range backendkind.All() {
		types = append(types, reflect.TypeOf(newSettings()).Elem())
	}
	var visit func(path string, t reflect.Type)
	visit = func(path string, in reflect.Type) {
		for _, f := range config.Fields(in) {
			key := path + "." + f.Name
			inner, suffix := nestedStruct(f.Type)
			if f.Help == "" && inner == nil {
				t.Errorf("%s has no help", key)
			}
			if inner != nil {
				visit(key+suffix, inner)
			}
		}
	}
	for _, in := range types {
		visit(in.String(), in)
	}
}

// Without a configuration file, an error names the flag of a setting, so that flag must exist.
func TestFlagsInErrorMessagesExist(t *testing.T) {
	_, parser, err := commandline.NewParser(serving(testVersion, &serveFlags{}), io.Discard, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	var visit func(kind, path string, in reflect.Type)
	visit = func(kind, path string, in reflect.Type) {
		for _, f := range config.Fields(in) {
			key := path + "." + f.Name
			if inner, _ := nestedStruct(f.Type); inner != nil {
				visit(kind, key, inner)
				continue
			}
			flag := kind + config.FlagSuffix(key)
			if !slices.ContainsFunc(parser.Model.Flags, func(f *kong.Flag) bool { return f.Name == flag }) {
				t.Errorf("setting %s%s has no flag --%s", kind, key, flag)
			}
		}
	}
	for kind, newSettings := range backendkind.All() {
		visit(kind, "", reflect.TypeOf(newSettings()).Elem())
	}
}

// Every YAML example must be valid. Fragments are embedded in a valid configuration first.
func TestExamplesInTheDocumentation(t *testing.T) {
	fence := regexp.MustCompile("(?ms)^([ \t]*)```ya?ml[^\n]*\n(.*?)^[ \t]*```")
	testedElsewhere := regexp.MustCompile("^ *```yaml (chart|file) ")
	examples := 0
	for _, path := range documents(t) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for i, m := range fence.FindAllSubmatch(text, -1) {
			block, indentation := m[0], string(m[1])
			example := regexp.MustCompile("(?m)^"+indentation).ReplaceAll(m[2], nil)
			if bytes.Contains(example, []byte("dns-plan.sh")) || testedElsewhere.Match(block) {
				continue // a CI pipeline or the values of a chart, which the e2e tests cover
			}
			name := fmt.Sprintf("%s, example %d", path, i+1)
			if err := checkExample(string(example)); err != nil {
				t.Errorf("%s: %s\n%s", name, config.Explain(err), example)
			}
			examples++
		}
	}
	if examples == 0 {
		t.Error("no examples found")
	}
}

// documents returns the pages about the webhook. Those about other programs and their charts are tested beside them.
func documents(t *testing.T) []string {
	t.Helper()
	paths := []string{"../../../README.md"}
	others := regexp.MustCompile(`/(central-dns|landscape|zones|services|platforms)(\.md|/)`)
	err := filepath.WalkDir("../../../docs", func(path string, _ os.DirEntry, err error) error {
		if strings.HasSuffix(path, ".md") && !others.MatchString(path) {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

func checkExample(src string) error {
	// All documents must be YAML. The keys of the last one show what kind of example this is.
	var keys map[string]any
	for part := range strings.SplitSeq(src, "\n---\n") {
		keys = nil
		if err := yaml.Unmarshal([]byte(part), &keys); err != nil {
			return err
		}
	}

	indented := "  " + strings.ReplaceAll(strings.TrimRight(src, "\n"), "\n", "\n  ") + "\n" // as settings of the view
	const view = "views:\n- name: example\n  zones: [example.org]\n"
	const targets = "targets: {firewall: {static: [203.0.113.10]}}\n"
	switch {
	case keys["apiVersion"] != nil || keys["provider"] != nil || keys["sources"] != nil:
		return nil // an object for Kubernetes, or values of external-dns's chart
	case keys["webhook"] != nil || keys["global"] != nil || keys["install"] != nil || keys["ipcontroller"] != nil:
		return nil // values of our chart, whose paths e2e/charts compares with its schema
	case len(keys) == 1 && strings.HasPrefix(src, "external-dns.kubernetes.io/webhook-"):
		return nil // an annotation of an object, on a generated page
	case keys["views"] != nil: // a complete configuration
	case keys["backend"] != nil:
		src = view + indented
	case (keys["rules"] != nil || keys["publish"] != nil) && keys["targets"] == nil:
		src = view + "  backend: {memory: {}}\n  customIP: firewall\n" + indented + targets
	default:
		src = view + "  backend: {memory: {}}\n" + src
	}
	_, err := config.Decode("example", []byte(src), backendkind.All())
	return err
}
